import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.tools.command.MQAdminStartup;

/** Runs one mqadmin command for each input line, and prints "done" after each. The line "traffic" starts clients to look at; "write FILE TEXT" makes a file. */
public final class MqAdmin {
    public static void main(String[] args) throws Exception {
        System.setErr(System.out);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; System.out.println("\ndone")) {
            if (line.equals("traffic")) {
                traffic();
            } else if (line.startsWith("write ")) {
                Files.writeString(Path.of(line.split(" ")[1]), line.split(" ", 3)[2]);
            } else {
                MQAdminStartup.main0(line.split(" "), null);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    /** Sends ten messages. The consumer gets stuck on the last three. */
    private static void traffic() throws Exception {
        DefaultMQProducer producer = Clients.start(new DefaultMQProducer("shop", true, null));
        for (int i = 0; i < 10; i++) {
            SendResult sent = Clients.send(producer, Clients.message("Orders", "order-" + i));
            System.out.println("order-" + i + " " + sent.getMsgId() + " " + sent.getOffsetMsgId());
        }
        Clients.consume("billing", "Orders", null, (m, context) -> {
            if (m.getQueueOffset() >= 7) {
                new CountDownLatch(1).await();
            }
            return true;
        });
    }
}
