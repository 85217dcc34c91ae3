import java.util.*;
import java.util.concurrent.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** A Curator client with its defaults, which leads and writes. It answers each line of input with "ok", or with what it has lost. */
public class Latch {
  public static void main(String[] args) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.newClient(args[0], new ExponentialBackoffRetry(1000, 10));
    client.start();
    client.blockUntilConnected();
    client.create().forPath("/curator");
    LeaderLatch latch = new LeaderLatch(client, "/latch");
    latch.start();
    long session = client.getZookeeperClient().getZooKeeper().getSessionId();
    List<String> acknowledged = new CopyOnWriteArrayList<>();
    new Thread(() -> {
      for (int i = 0; ; i++) {
        try {
          Thread.sleep(100);
          client.create().forPath("/curator/" + i);
          acknowledged.add("" + i);
        } catch (Exception e) {
          System.err.println("write " + i + " is not acknowledged: " + e);
        }
      }
    }).start();
    for (Scanner in = new Scanner(System.in); in.hasNextLine(); in.nextLine()) {
      for (int before = acknowledged.size(); acknowledged.size() < before + 2; ) Thread.sleep(50);
      latch.await();
      Set<String> lost = new TreeSet<>(acknowledged);
      lost.removeAll(client.getChildren().forPath("/curator"));
      boolean expired = client.getZookeeperClient().getZooKeeper().getSessionId() != session;
      System.out.println(expired ? "the session has expired" : lost.isEmpty() ? "ok" : "lost the writes " + lost);
    }
  }
}
