import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * Uses each message feature on its own topic, all at once, and prints what it observes.
 * When messages are pending it prints "pending" and waits for a line, so that the master can be killed.
 * An instance is what one check works with.
 */
@SuppressWarnings("deprecation")
public final class Features {
    interface Check {
        void run(Features f) throws Exception;
    }

    private static final Map<String, Check> CHECKS = Map.of(
        "Query", Queries::byKeyAndId, "Trace", Queries::byTraceId,
        "Delay", Delays::levelsAndTimers, "Recall", Delays::recall,
        "Retry", Retries::graded, "RetryLevel", Retries::chosenLevel,
        "Transaction", Transactions::check, "Filter", Filters::check, "Reply", Replies::check, "Reset", Resets::check);

    private static final CyclicBarrier READY = new CyclicBarrier(CHECKS.size());
    private static final CyclicBarrier PENDING = new CyclicBarrier(CHECKS.size(), Features::pause);
    private static final DefaultMQPullConsumer PULLER = Clients.tuned(new DefaultMQPullConsumer("puller"));
    static final DefaultMQProducer PRODUCER = new DefaultMQProducer("features");

    final String topic;
    final MessageQueue queue;

    private Features(String topic) throws Exception {
        this.topic = topic;
        queue = Clients.createTopic(PRODUCER, topic);
    }

    public static void main(String[] args) {
        try {
            Clients.start(PRODUCER);
            PULLER.start();
            Clients.createTopic(PRODUCER, "Probe");
            var checks = new ExecutorCompletionService<Void>(Executors.newCachedThreadPool());
            CHECKS.forEach((topic, check) -> checks.submit(() -> {
                check.run(new Features(topic));
                return null;
            }));
            for (int i = 0; i < CHECKS.size(); i++) {
                checks.take().get();
            }
        } catch (Exception e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void pause() {
        try {
            System.out.println("pending");
            System.in.read();
            Clients.await("a master", () -> Clients.send(PRODUCER, Clients.message("Probe", "probe")));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** Waits until every check has started its clients. */
    void ready() throws Exception {
        READY.await();
    }

    /** Waits until every check has its messages pending, and the master may have been replaced. */
    void failover() throws Exception {
        PENDING.await();
    }

    void report(String what, Object result) {
        System.out.println("= " + topic + ", " + what + ": " + String.valueOf(result).replace(Clients.NAMESPACE + "%", ""));
    }

    /** Reports the response code with which a call fails. */
    void reportRefusal(String what, Callable<?> call) throws Exception {
        try {
            report(what, "accepted: " + call.call());
        } catch (MQBrokerException e) {
            report(what, "code " + e.getResponseCode());
        } catch (MQClientException e) {
            report(what, "code " + e.getResponseCode());
        }
    }

    Message message(String body) {
        return Clients.message(topic, body);
    }

    SendResult send(Message message) throws Exception {
        return Clients.send(PRODUCER, message);
    }

    /** Waits until the queue has a message with each body, and returns all that it has. */
    List<MessageExt> awaitStored(String... bodies) throws Exception {
        Clients.await(topic + " " + List.of(bodies), () -> Clients.bodies(read(queue, MessageSelector.byTag("*"))).containsAll(List.of(bodies)));
        return read(queue, MessageSelector.byTag("*"));
    }

    static List<MessageExt> read(MessageQueue queue, MessageSelector selector) throws Exception {
        List<MessageExt> all = new ArrayList<>();
        for (long offset = 0; ; ) {
            PullResult result = PULLER.pull(queue, selector, offset, 32);
            if (result.getPullStatus() == PullStatus.FOUND) {
                all.addAll(result.getMsgFoundList());
            }
            if (result.getNextBeginOffset() <= offset) {
                return all;
            }
            offset = result.getNextBeginOffset();
        }
    }
}
