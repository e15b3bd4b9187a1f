import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** Transactions. A message's body says how it ends. */
final class Transactions implements TransactionListener {
    /** RocketMQ stores a second copy if a commit is repeated before it has recorded the first. */
    private static final long REPEAT_MILLIS = 15_000;

    private final Map<String, Long> decidedAt = new ConcurrentHashMap<>();
    private final Map<String, MessageExt> checked = new ConcurrentHashMap<>();
    private volatile boolean answering;

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
        return Clients.body(message).endsWith("at-check") ? LocalTransactionState.UNKNOW : decide(Clients.body(message));
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
        checked.put(Clients.body(message), message);
        return answering ? decide(Clients.body(message)) : LocalTransactionState.UNKNOW;
    }

    private synchronized LocalTransactionState decide(String body) {
        if (body.equals("open") || System.currentTimeMillis() - decidedAt.getOrDefault(body, 0L) < REPEAT_MILLIS) {
            return LocalTransactionState.UNKNOW;
        }
        decidedAt.put(body, System.currentTimeMillis());
        return body.startsWith("commit") ? LocalTransactionState.COMMIT_MESSAGE : LocalTransactionState.ROLLBACK_MESSAGE;
    }

    static void check(Features f) throws Exception {
        Transactions listener = new Transactions();
        TransactionMQProducer producer = new TransactionMQProducer("transactions");
        producer.setTransactionListener(listener);
        Clients.start(producer);
        f.ready();
        for (String body : List.of("open", "rollback-at-check", "commit-at-check", "rollback", "commit")) {
            f.report("send " + body, producer.sendMessageInTransaction(f.message(body), null).getSendStatus());
        }
        f.report("visible before the check", Clients.bodies(f.awaitStored("commit")));
        f.failover();
        listener.answering = true;
        Clients.await("check-backs", () -> listener.decidedAt.size() == 4);
        for (int round = 0; round < 2; round++) { // time for a wrong copy to appear
            listener.checked.remove("open");
            Clients.await("another check of the open transaction", () -> listener.checked.get("open"));
        }
        MessageExt open = listener.checked.get("open");
        f.report("check-back", "topic=" + open.getTopic() + " keys=" + open.getKeys() + " sameId=" + open.getTransactionId().equals(open.getProperty("UNIQ_KEY"))
            + " counted=" + (Integer.parseInt(open.getProperty("TRANSACTION_CHECK_TIMES")) > 1));
        f.report("visible at the end", Clients.bodies(f.awaitStored("commit-at-check")));
        f.report("committed key", Clients.bodies(Clients.await("the index", () -> Queries.byKey(f.topic, "commit-at-check", 32))));
        f.reportRefusal("rolled-back key", () -> Queries.byKey(f.topic, "rollback", 32));
    }
}
