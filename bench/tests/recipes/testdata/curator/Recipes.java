import java.util.concurrent.Callable;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.retry.RetryForever;

/** Three sessions contend in each recipe. Prints "holds PATH SESSION" for each that wins, and runs until its input is closed. */
public class Recipes {
    static void holds(CuratorFramework client, String path) throws Exception {
        System.out.printf("holds %s 0x%x%n", path, client.getZookeeperClient().getZooKeeper().getSessionId());
    }

    static void contend(CuratorFramework client, String path, Callable<?> acquire) {
        new Thread(() -> {
            try {
                acquire.call();
                holds(client, path);
            } catch (Exception e) {
                e.printStackTrace();
            }
        }).start();
    }

    static void lock(CuratorFramework client, String path, InterProcessLock lock) {
        contend(client, path, () -> { lock.acquire(); return null; });
    }

    public static void main(String[] args) throws Exception {
        for (int i = 0; i < 3; i++) {
            CuratorFramework client = CuratorFrameworkFactory.newClient(args[0], new RetryForever(100));
            client.start();
            lock(client, "/r/lock", new InterProcessMutex(client, "/r/lock"));
            lock(client, "/r/read", new InterProcessReadWriteLock(client, "/r/read").readLock());
            lock(client, "/r/write", new InterProcessReadWriteLock(client, "/r/write").writeLock());
            lock(client, "/r/mutex", new InterProcessSemaphoreMutex(client, "/r/mutex"));
            contend(client, "/r/semaphore", () -> new InterProcessSemaphoreV2(client, "/r/semaphore", 2).acquire());
            LeaderLatch latch = new LeaderLatch(client, "/r/latch", "app-" + i);
            contend(client, "/r/latch", () -> { latch.start(); latch.await(); return null; });
            new LeaderSelector(client, "/r/election", new LeaderSelectorListenerAdapter() {
                public void takeLeadership(CuratorFramework c) throws Exception {
                    holds(c, "/r/election");
                    Thread.currentThread().join();
                }
            }).start();
        }
        System.in.read();
        System.exit(0);
    }
}
