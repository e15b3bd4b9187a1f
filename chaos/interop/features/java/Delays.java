import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** Delay levels, timer messages and recall. */
final class Delays {
    /** RocketMQ rounds a timer down by up to this much. */
    private static final long TIMER_PRECISION_MILLIS = 1000;

    private static SendResult send(Features f, String body, long leastMillis, Consumer<Message> delay) throws Exception {
        Message message = f.message(body);
        message.putUserProperty("earliest", Long.toString(System.currentTimeMillis() + leastMillis));
        delay.accept(message);
        return f.send(message);
    }

    static void levelsAndTimers(Features f) throws Exception {
        Map<String, Long> arrivals = new ConcurrentHashMap<>();
        Clients.consume("delay", f.topic, null, (m, context) -> {
            arrivals.putIfAbsent(Clients.body(m), System.currentTimeMillis());
            return true;
        });
        f.reportRefusal("timer of 30 days", () -> send(f, "too late", 0, m -> m.setDelayTimeSec(30 * 86_400)));
        f.ready();
        long least = 10_000 - TIMER_PRECISION_MILLIS;
        List<String> ids = List.of(
            send(f, "level 1", 1000, m -> m.setDelayTimeLevel(1)),
            send(f, "level 6", 12_000, m -> m.setDelayTimeLevel(6)),
            send(f, "level above the last", 12_000, m -> m.setDelayTimeLevel(99)),
            send(f, "timer in seconds", least, m -> m.setDelayTimeSec(10)),
            send(f, "timer in milliseconds", least, m -> m.setDelayTimeMs(10_000)),
            send(f, "timer at an instant", least, m -> m.setDeliverTimeMs(System.currentTimeMillis() + 10_000)),
            send(f, "timer in the past", 0, m -> m.setDeliverTimeMs(System.currentTimeMillis() - 10_000))
        ).stream().map(SendResult::getMsgId).toList();
        f.failover();
        Clients.await("delayed messages", () -> arrivals.size() == ids.size());
        for (MessageExt m : f.awaitStored()) {
            boolean early = arrivals.get(Clients.body(m)) < Long.parseLong(m.getProperty("earliest"));
            f.report(Clients.body(m), "early=" + early + " sameId=" + ids.contains(m.getMsgId()) + " tags=" + m.getTags());
        }
        f.report("found by key", Clients.bodies(Clients.await("the index", () -> Queries.byKey(f.topic, "instant", 32))));
    }

    static void recall(Features f) throws Exception {
        f.report("handle of a plain message", f.send(f.message("plain")).getRecallHandle());
        f.ready();
        SendResult before = send(f, "recalled before", 0, m -> m.setDelayTimeSec(30));
        SendResult after = send(f, "recalled after", 0, m -> m.setDelayTimeSec(30));
        SendResult kept = send(f, "kept", 0, m -> m.setDelayTimeSec(30));
        send(f, "last", 0, m -> m.setDelayTimeSec(32));
        f.report("returns the id", Features.PRODUCER.recallMessage(f.topic, before.getRecallHandle()).equals(before.getMsgId()));
        f.failover();
        Features.PRODUCER.recallMessage(f.topic, after.getRecallHandle());
        f.report("repeated", Features.PRODUCER.recallMessage(f.topic, before.getRecallHandle()).equals(before.getMsgId()));
        f.reportRefusal("wrong topic", () -> Features.PRODUCER.recallMessage("Probe", kept.getRecallHandle()));
        f.report("delivered", Clients.bodies(f.awaitStored("kept", "last")));
        f.reportRefusal("after delivery", () -> Features.PRODUCER.recallMessage(f.topic, kept.getRecallHandle()));
    }
}
