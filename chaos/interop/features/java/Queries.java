import java.util.List;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.trace.TraceView;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** Look-ups in the key index. */
@SuppressWarnings("deprecation")
final class Queries {
    static List<MessageExt> byKey(String topic, String key, int limit) throws Exception {
        return Features.PRODUCER.queryMessage(topic, key, limit, 0, Long.MAX_VALUE).getMessageList();
    }

    private static SendResult send(Features f, String body, String... keys) throws Exception {
        Message message = f.message(body);
        message.setKeys(List.of(keys));
        return f.send(message);
    }

    static void byKeyAndId(Features f) throws Exception {
        SendResult first = send(f, "first", "shared", "Aa");
        send(f, "second", "shared", "BB"); // "Aa" and "BB" have one hash code
        f.ready();
        f.failover();
        SendResult third = send(f, "third", "shared", "last");
        Clients.await("the index", () -> byKey(f.topic, "last", 32));
        f.report("shared key", Clients.bodies(byKey(f.topic, "shared", 32)));
        f.report("shared key, limit 2", Clients.bodies(byKey(f.topic, "shared", 2)));
        f.report("colliding key", Clients.bodies(byKey(f.topic, "Aa", 32)));
        f.report("unique id", Clients.body(Features.PRODUCER.getDefaultMQProducerImpl().queryMessageByUniqKey(Features.PRODUCER.withNamespace(f.topic), first.getMsgId())));
        f.report("offset id", Clients.body(Features.PRODUCER.viewMessage(f.topic, third.getOffsetMsgId())));
        f.reportRefusal("absent key", () -> byKey(f.topic, "absent", 32));
        f.reportRefusal("earlier period", () -> Features.PRODUCER.queryMessage(f.topic, "shared", 32, 0, 1000));
    }

    static void byTraceId(Features f) throws Exception {
        DefaultMQProducer traced = Clients.start(new DefaultMQProducer("traced", true, null));
        String id = Clients.send(traced, f.message("traced")).getMsgId();
        Clients.await("the trace", () -> byKey("RMQ_SYS_TRACE_TOPIC", id, 32));
        f.ready();
        f.failover();
        MessageExt trace = Clients.await("the trace", () -> byKey("RMQ_SYS_TRACE_TOPIC", id, 32)).get(0);
        for (TraceView view : TraceView.decodeFromTraceTransData(id, trace)) {
            f.report("by message id", List.of(view.getMsgType(), view.getGroupName(), view.getTopic(), view.getStatus()));
        }
    }
}
