import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.common.message.Message;

/** SQL92 filters. Property v is the body, except in the message "none". */
final class Filters {
    private static final List<String> VALUES = List.of("none", "-3", "1", "07", "2.5", "3000000000", "True", "it's", "abc");
    private static final List<String> EXPRESSIONS = List.of(
        "v = 7", "v = '7'", "v <> 1", "v <> 'abc'", "v > 1", "v > 1.0", "v <= -3", "2 >= v", "v < 4000000000", "v > two", "v = absent", "'1' <> v",
        "v = TRUE", "v = false", "v IS NULL", "v is not null and TAGS = 'tag'", "v BETWEEN 1 AND 7", "v NOT BETWEEN 0.5 AND 3e0",
        "v IN ('1', 'it''s')", "v NOT IN ('1', 'abc')", "v CONTAINS 'b'", "v NOT CONTAINS '0'", "v STARTSWITH '3'", "v ENDSWITH 's'", "NOT (v ENDSWITH 's')",
        "NOT (v > 1)", "v = 'abc' OR v > 1", "v > 1 OR v = 'abc'", "absent = 1 OR v = 1", "v = '1' OR v = '07' AND FALSE", "1 = 1 /* all */");

    private static void send(Features f, String value) throws Exception {
        Message message = f.message(value);
        message.putUserProperty("two", "2");
        if (!value.equals("none")) {
            message.putUserProperty("v", value);
        }
        f.send(message);
    }

    static void check(Features f) throws Exception {
        for (String value : VALUES) {
            send(f, value);
        }
        Set<String> pushed = new ConcurrentSkipListSet<>();
        Clients.consume("filter", f.topic, MessageSelector.bySql("v BETWEEN 1 AND 10"), (m, context) -> {
            pushed.add(Clients.body(m));
            return true;
        });
        f.ready();
        f.failover();
        f.awaitStored("abc");
        for (String expression : EXPRESSIONS) {
            f.report(expression, Clients.bodies(Features.read(f.queue, MessageSelector.bySql(expression))));
        }
        for (String wrong : List.of("v >", "v > 'a'", "v = NULL", "v IN (1)", "v BETWEEN 2 AND 1", "v != 1", "(v = 1")) {
            f.reportRefusal(wrong, () -> Clients.consume("wrong", f.topic, MessageSelector.bySql(wrong), (m, context) -> true));
        }
        send(f, "11");
        send(f, "10");
        Clients.await("pushed matches", () -> pushed.containsAll(List.of("1", "07", "10")));
        f.report("push consumer", pushed);
    }
}
