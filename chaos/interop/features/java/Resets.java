import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;

/** Offset resets under running consumers. */
@SuppressWarnings("deprecation")
final class Resets {
    private static boolean reset(Features f, String group) throws Exception {
        MQClientInstance client = Features.PRODUCER.getDefaultMQProducerImpl().getMqClientFactory();
        String master = client.findBrokerAddressInPublish(f.queue.getBrokerName());
        return !client.getMQClientAPIImpl()
            .invokeBrokerToResetOffset(master, Features.PRODUCER.withNamespace(f.topic), Features.PRODUCER.withNamespace(group), 1, true, 20_000).isEmpty();
    }

    static void check(Features f) throws Exception {
        Set<String> pushed = new ConcurrentSkipListSet<>();
        Set<String> polled = new ConcurrentSkipListSet<>();
        Clients.consume("push", f.topic, null, (m, context) -> {
            pushed.add(Clients.body(m));
            return true;
        });
        DefaultLitePullConsumer lite = Clients.tuned(new DefaultLitePullConsumer("lite"));
        lite.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        lite.subscribe(f.topic, "*");
        lite.start();
        f.send(f.message("first"));
        f.ready();
        f.failover();
        f.send(f.message("second"));
        for (boolean replay : new boolean[] {false, true}) {
            if (replay) {
                pushed.clear();
                polled.clear();
                Clients.await("the resets", () -> reset(f, "push") && reset(f, "lite"));
            }
            Clients.await("both messages", () -> {
                polled.addAll(Clients.bodies(lite.poll(100)));
                return pushed.size() == 2 && polled.size() == 2;
            });
        }
        f.report("push consumer replays", pushed);
        f.report("lite pull consumer replays", polled);
    }
}
