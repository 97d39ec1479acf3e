import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.UUID;
import java.util.concurrent.*;
import java.util.regex.Pattern;

/** Maelstrom's unique-ids. Each id holds the order of four tasks, a random number and the time. */
public class Node {
  static final ExecutorService pool = Executors.newCachedThreadPool();

  static String member(String line, String key) {
    var found = Pattern.compile("\"" + key + "\":\"?(\\w+)").matcher(line);
    return found.find() ? found.group(1) : null;
  }

  static Object answer(String line) throws InterruptedException {
    var order = new StringBuffer();
    var done = new CountDownLatch(4);
    for (int task = 0; task < 4; task++) {
      int i = task;
      pool.submit(() -> {
        Thread.sleep(10);
        order.append(i);
        done.countDown();
        return null;
      });
    }
    done.await();
    System.out.println(String.format(
        "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%s,"
            + "\"id\":[\"%s\",\"%s %d\",%d]}}",
        member(line, "dest"), member(line, "src"), member(line, "type"), member(line, "msg_id"),
        order, UUID.randomUUID(), order.hashCode(), System.currentTimeMillis()));
    return null;
  }

  public static void main(String[] arguments) {
    new BufferedReader(new InputStreamReader(System.in)).lines()
        .forEach(line -> pool.submit(() -> answer(line)));
  }
}
