import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.RetryForever;

/** Leaders buggy|fixed SECONDS: three contenders. The bug: the error policy lets a suspended leader go on. */
public class Leaders {
    private static final Set<LeaderLatch> latches = ConcurrentHashMap.newKeySet();

    /** Uses a new latch for each session: after a long outage, Curator 5.4's latch leads on its old session's znode. */
    private static void contend(CuratorFramework client) {
        Semaphore lost = new Semaphore(0);
        client.getConnectionStateListenable().addListener((c, state) -> lost.release(state == ConnectionState.LOST ? 1 : 0));
        client.start();
        while (true) {
            try (LeaderLatch latch = new LeaderLatch(client, "/scheduler")) {
                // The latch would create a container, and does not compete again once that is deleted.
                client.create().idempotent().forPath("/scheduler", new byte[0]);
                lost.drainPermits();
                latch.start();
                latches.add(latch);
                lost.acquire();
            } catch (Exception e) {
                e.printStackTrace();
                System.exit(2);
            }
        }
    }

    public static void main(String[] args) throws Exception {
        for (int i = 0; i < 3; i++) {
            var builder = CuratorFrameworkFactory.builder().connectString(System.getenv("TROUPE_SERVER")).retryPolicy(new RetryForever(100));
            if (args[0].equals("buggy")) {
                builder.connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy());
            }
            Thread contender = new Thread(() -> contend(builder.build()));
            contender.setDaemon(true);
            contender.start();
        }
        int overlaps = 0;
        long end = System.nanoTime() + Long.parseLong(args[1]) * 1_000_000_000;
        while (System.nanoTime() < end) {
            overlaps = latches.stream().filter(LeaderLatch::hasLeadership).count() > 1 ? overlaps + 1 : 0;
            if (overlaps == 15) {
                throw new IllegalStateException("there are two leaders");
            }
            Thread.sleep(100);
        }
    }
}
