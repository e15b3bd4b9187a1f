import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.tools.command.MQAdminStartup;

/** Runs mqadmin, a producer and a consumer over verified TLS. suite/secure.go describes the input lines. */
public final class Secure {
    private static final Set<String> retried = ConcurrentHashMap.newKeySet();
    private static DefaultMQProducer producer;

    public static void main(String[] args) throws Exception {
        System.setProperty("tls.enable", "true");
        System.setProperty("tls.test.mode.enable", "false");
        System.setProperty("tls.client.authServer", "true");
        System.setProperty("tls.client.trustCertPath", "conf/ca.pem");
        System.setErr(System.out);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; System.out.println("\ndone")) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "login" -> login(new AclClientRPCHook(new SessionCredentials(words[1], words[2])));
                case "exchange" -> exchange(words[1]);
                case "send" -> send(words[1]);
                default -> MQAdminStartup.main0(words, null);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static void login(AclClientRPCHook hook) throws Exception {
        producer = Clients.start(new DefaultMQProducer("shop", hook));
        producer.setCompressMsgBodyOverHowmuch(Integer.MAX_VALUE);
        DefaultMQPushConsumer consumer = Clients.tuned(new DefaultMQPushConsumer("app-java", hook));
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe("AppJava", "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (batch, context) -> {
            if (batch.get(0).getReconsumeTimes() == 0) {
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
            }
            retried.add(batch.get(0).getKeys());
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
    }

    private static void exchange(String key) throws Exception {
        Clients.await("a send", () -> Clients.send(producer, new Message("AppJava", "\u8ba2\u5355", key, new byte[1 << 20])));
        Clients.await("the retry of " + key, () -> retried.contains(key));
        System.out.println("retried");
    }

    private static void send(String topic) throws Exception {
        try {
            System.out.println(producer.send(Clients.message(topic, "x")));
        } catch (MQClientException e) {
            System.out.println(e.getCause());
        }
    }
}
