import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/** Stock clients with short timers. They find the name server through NAMESRV_ADDR. */
final class Clients {
    /** Of every client, or null. */
    static final String NAMESPACE = System.getenv("NAMESPACE");
    static final long PATIENCE_MILLIS = 120_000;

    /** Returns whether the message was consumed. */
    interface Listener {
        boolean consume(MessageExt message, ConsumeConcurrentlyContext context) throws Exception;
    }

    @SuppressWarnings("deprecation")
    static <T extends ClientConfig> T tuned(T client) {
        client.setNamespace(NAMESPACE);
        System.setProperty("rocketmq.client.rebalance.waitInterval", "1000");
        client.setInstanceName("shared");
        client.setPollNameServerInterval(1000);
        client.setHeartbeatBrokerInterval(1000);
        client.setPersistConsumerOffsetInterval(1000);
        client.setMqClientApiTimeout(20_000);
        return client;
    }

    static <T extends DefaultMQProducer> T start(T producer) throws Exception {
        tuned(producer).setSendMsgTimeout(20_000);
        producer.setDefaultTopicQueueNums(1); // a producer whose route look-up times out assumes this many
        producer.start();
        return producer;
    }

    static DefaultMQPushConsumer consume(String group, String topic, MessageSelector selector, Listener listener) throws Exception {
        DefaultMQPushConsumer consumer = tuned(new DefaultMQPushConsumer(group));
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.setMaxReconsumeTimes(3);
        consumer.subscribe(topic, selector);
        consumer.registerMessageListener((MessageListenerConcurrently) (batch, context) -> {
            try {
                return listener.consume(batch.get(0), context) ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER;
            } catch (Exception e) {
                e.printStackTrace();
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
            }
        });
        consumer.start();
        return consumer;
    }

    /** Creates a topic with one queue. */
    @SuppressWarnings("deprecation")
    static MessageQueue createTopic(DefaultMQProducer producer, String topic) throws Exception {
        return await("a route of " + topic, () -> {
            producer.createTopic("TBW102", topic, 1, Map.of());
            return producer.fetchPublishMessageQueues(topic).get(0);
        });
    }

    static Message message(String topic, String body) {
        return new Message(topic, "tag", body, body.getBytes(UTF_8));
    }

    static SendResult send(DefaultMQProducer producer, Message message) throws Exception {
        SendResult result = producer.send(message);
        if (result.getSendStatus() != SendStatus.SEND_OK) {
            throw new IllegalStateException(result.toString());
        }
        return result;
    }

    static String body(Message message) {
        return new String(message.getBody(), UTF_8);
    }

    static List<String> bodies(List<MessageExt> messages) {
        return messages.stream().map(Clients::body).sorted().toList();
    }

    /** Repeats an attempt while it throws or returns null or false. */
    static <T> T await(String what, Callable<T> attempt) throws Exception {
        Exception last = null;
        for (long end = System.currentTimeMillis() + PATIENCE_MILLIS; System.currentTimeMillis() < end; Thread.sleep(200)) {
            try {
                T result = attempt.call();
                if (result != null && !Boolean.FALSE.equals(result)) {
                    return result;
                }
            } catch (Exception e) {
                last = e;
            }
        }
        throw new IllegalStateException("gave up waiting for " + what, last);
    }
}
