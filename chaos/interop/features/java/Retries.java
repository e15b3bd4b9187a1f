import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.store.ReadOffsetType;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/** Consumer retries. */
@SuppressWarnings("deprecation")
final class Retries {
    /** Fails one message once for each delay, and reports whether the retries waited so long. */
    private static void retry(Features f, int level, boolean lastTrySucceeds, long... delayMillis) throws Exception {
        Map<Integer, Long> tries = new ConcurrentHashMap<>();
        DefaultMQPushConsumer consumer = Clients.consume(f.topic, f.topic, null, (m, context) -> {
            tries.putIfAbsent(m.getReconsumeTimes(), System.currentTimeMillis());
            context.setDelayLevelWhenNextConsume(level);
            return lastTrySucceeds && m.getReconsumeTimes() >= delayMillis.length;
        });
        Clients.await("the topic and the retry topic", () -> consumer.getDefaultMQPushConsumerImpl().getRebalanceImpl().getProcessQueueTable().size() == 2);
        f.ready();
        f.send(f.message("poison"));
        Clients.await("the send-back", () -> consumer.getOffsetStore().readOffset(consumer.queueWithNamespace(f.queue), ReadOffsetType.READ_FROM_MEMORY) == 1);
        f.failover();
        Clients.await("retries", () -> tries.size() > delayMillis.length);
        for (int i = 0; i < delayMillis.length; i++) {
            f.report("retry " + (i + 1) + " waits " + delayMillis[i] + " ms", tries.get(i + 1) - tries.get(i) >= delayMillis[i]);
        }
    }

    static void graded(Features f) throws Exception {
        retry(f, 0, false, 3000, 4000, 5000);
        MessageQueue queue = new MessageQueue("%DLQ%" + f.topic, f.queue.getBrokerName(), 0);
        MessageExt dead = Clients.await("the dead letter", () -> Features.read(queue, MessageSelector.byTag("*")).get(0));
        f.report("dead letter", Clients.body(dead) + " of " + dead.getProperty("RETRY_TOPIC") + " after " + dead.getReconsumeTimes() + " tries");
    }

    static void chosenLevel(Features f) throws Exception {
        retry(f, 6, true, 12_000);
    }
}
