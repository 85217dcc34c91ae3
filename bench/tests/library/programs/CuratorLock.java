import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.KeeperException;

/** CuratorLock SERVERS PATH CA SASL USER PASSWORD CERTIFICATE HOLDER_SERVER TIMEOUT_MS: see lock.go. */
final class CuratorLock {
    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> { // the library's threads must not keep the process alive
            e.printStackTrace();
            System.exit(1);
        });
        JavaClient.configure(args[2], Boolean.parseBoolean(args[3]), args[4], args[5], args[6]);
        String path = args[1];
        CuratorFramework waiter = connect(args[0], 10000);
        CuratorFramework holder = connect(args[7], Integer.parseInt(args[8]));
        new InterProcessMutex(holder, path).acquire();
        say("held");
        AtomicBoolean lost = new AtomicBoolean();
        holder.getConnectionStateListenable().addListener((client, state) -> {
            if (state == ConnectionState.LOST) {
                lost.set(true);
            }
            say(state.isConnected() && !lost.get() ? "held" : "told");
        });
        if (!holder.getZookeeperClient().isConnected()) {
            say("told");
        }
        new Thread(() -> waitForLock(waiter, path)).start();
        while (waiter.getChildren().forPath(path).size() < 2) {
            Thread.sleep(50);
        }
        say("waiting");
        Thread.currentThread().join();
    }

    private static void say(String word) {
        System.err.println(java.time.LocalTime.now() + " " + word);
        System.out.println(word);
    }

    private static CuratorFramework connect(String servers, int timeoutMillis) throws InterruptedException {
        // The ensemble tracker would give the holder the addresses of the other servers.
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString(servers).ensembleTracker(false)
            .sessionTimeoutMs(timeoutMillis).connectionTimeoutMs(timeoutMillis).retryPolicy(new RetryForever(200)).build();
        client.start();
        client.blockUntilConnected();
        return client;
    }

    private static void waitForLock(CuratorFramework waiter, String path) {
        while (true) {
            try {
                new InterProcessMutex(waiter, path).acquire();
                Thread.sleep(100); // after a stall of this process, the holder's thread may be due too
                say("granted");
                return;
            } catch (KeeperException e) {
                System.err.println("queuing again after " + e);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
