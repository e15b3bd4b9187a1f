package shop;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.annotation.RocketMQTransactionListener;
import org.apache.rocketmq.spring.annotation.SelectorType;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQLocalRequestCallback;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionListener;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionState;
import org.apache.rocketmq.spring.core.RocketMQReplyListener;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.stereotype.Service;

/** An ordinary application on rocketmq-spring-boot-starter, with the client's default timers. */
@SpringBootApplication
public class Shop {
    private static final long TIMEOUT_MILLIS = 120_000;
    private static final List<String> EXPECTED = List.of("plain", "ordered", "delayed", "timer", "committed", "checked");
    private static final CountDownLatch MISSING = new CountDownLatch(EXPECTED.size());
    private static final Map<String, Long> ARRIVALS = new ConcurrentSkipListMap<>();

    public static void main(String[] args) {
        SpringApplication.run(Shop.class, "--rocketmq.name-server=${NAMESRV_ADDR}", "--rocketmq.producer.group=shop", "--rocketmq.producer.send-message-timeout=20000");
        Runtime.getRuntime().halt(0);
    }

    private static Message<String> order(String name, int amount) {
        return MessageBuilder.withPayload(name).setHeader("amount", amount).build();
    }

    /** The starter's client times out at once on a synchronous request, also against RocketMQ. */
    private static String askQuote(RocketMQTemplate template) throws Exception {
        CompletableFuture<String> quote = new CompletableFuture<>();
        template.sendAndReceive("ShopQuotes", "tea", new RocketMQLocalRequestCallback<String>() {
            @Override
            public void onSuccess(String reply) {
                quote.complete(reply);
            }

            @Override
            public void onException(Throwable e) {
                quote.completeExceptionally(e);
            }
        }, TIMEOUT_MILLIS);
        return quote.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Bean
    CommandLineRunner placeOrders(RocketMQTemplate template) {
        return args -> {
            template.syncSend("ShopOrders", order("too small", 1));
            template.syncSend("ShopOrders:web", order("plain", 100));
            template.syncSendOrderly("ShopOrders", order("ordered", 100), "customer");
            template.sendMessageInTransaction("ShopOrders", order("rolled back", 100), RocketMQLocalTransactionState.ROLLBACK);
            template.sendMessageInTransaction("ShopOrders", order("committed", 100), RocketMQLocalTransactionState.COMMIT);
            template.sendMessageInTransaction("ShopOrders", order("checked", 100), RocketMQLocalTransactionState.UNKNOWN);
            String quote = askQuote(template);
            long sent = System.currentTimeMillis();
            template.syncSend("ShopOrders", order("delayed", 100), TIMEOUT_MILLIS, 3);
            template.syncSendDelayTimeSeconds("ShopOrders", order("timer", 100), 4);
            MISSING.await(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
            System.out.println("= reply: " + quote);
            System.out.println("= received: " + ARRIVALS.keySet());
            System.out.println("= early: " + (Math.min(ARRIVALS.get("delayed"), ARRIVALS.get("timer")) < sent + 3000));
        };
    }

    @Service
    @RocketMQMessageListener(topic = "ShopOrders", consumerGroup = "large-orders", selectorType = SelectorType.SQL92, selectorExpression = "amount >= 100")
    public static class LargeOrders implements RocketMQListener<String> {
        @Override
        public void onMessage(String order) {
            if (ARRIVALS.putIfAbsent(order, System.currentTimeMillis()) == null && EXPECTED.contains(order)) {
                MISSING.countDown();
            }
        }
    }

    @Service
    @RocketMQMessageListener(topic = "ShopQuotes", consumerGroup = "quotes", replyTimeout = 20_000)
    public static class Quotes implements RocketMQReplyListener<String, String> {
        @Override
        public String onMessage(String item) {
            return item + " costs 3";
        }
    }

    @RocketMQTransactionListener
    public static class Payments implements RocketMQLocalTransactionListener {
        @Override
        public RocketMQLocalTransactionState executeLocalTransaction(Message message, Object outcome) {
            return (RocketMQLocalTransactionState) outcome;
        }

        @Override
        public RocketMQLocalTransactionState checkLocalTransaction(Message message) {
            return EXPECTED.contains(new String((byte[]) message.getPayload())) ? RocketMQLocalTransactionState.COMMIT : RocketMQLocalTransactionState.ROLLBACK;
        }
    }
}
