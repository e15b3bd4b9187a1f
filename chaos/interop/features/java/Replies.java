import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.producer.RequestCallback;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;

/** Request-reply. */
final class Replies {
    private static Message replyTo(Message request) throws Exception {
        return MessageUtil.createReplyMessage(request, ("re " + Clients.body(request)).getBytes(UTF_8));
    }

    private static String request(Features f, String body) throws Exception {
        return Clients.body(Features.PRODUCER.request(f.message(body), Clients.PATIENCE_MILLIS));
    }

    static void check(Features f) throws Exception {
        CompletableFuture<Message> held = new CompletableFuture<>();
        CompletableFuture<Message> answer = new CompletableFuture<>();
        Clients.consume("service", f.topic, null, (m, context) -> {
            if (Clients.body(m).equals("held")) {
                held.complete(m);
            } else {
                f.send(replyTo(m));
            }
            return true;
        });
        f.report("synchronous", request(f, "ping"));
        Features.PRODUCER.request(f.message("held"), new RequestCallback() {
            @Override
            public void onSuccess(Message reply) {
                if (reply != null) {
                    answer.complete(reply);
                }
            }

            @Override
            public void onException(Throwable e) {
                answer.completeExceptionally(e);
            }
        }, Clients.PATIENCE_MILLIS);
        Message request = held.get(Clients.PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        f.ready();
        f.failover();
        f.report("status", Clients.await("the requester's heartbeat", () -> f.send(replyTo(request))).getSendStatus());
        f.report("asynchronous", Clients.body(answer.get()) + ", stamped=" + (answer.get().getProperty("PUSH_REPLY_TIME") != null));
        String large = "x".repeat(10_000);
        f.report("compressed", request(f, large).equals("re " + large));
        Message stray = replyTo(request);
        MessageAccessor.putProperty(stray, "REPLY_TO_CLIENT", "nobody");
        f.reportRefusal("requester gone", () -> f.send(stray));
    }
}
