import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

/**
 * Acquires a lock, prints its token, and holds the lock until the standard input is closed. With "try", it does not wait.
 * A further argument is the credential of a digest user.
 */
public class Contender {
    public static void main(String[] args) throws Exception {
        var builder = CuratorFrameworkFactory.builder().connectString(args[0]).retryPolicy(new RetryForever(100));
        if (args.length > 3) {
            builder.authorization("digest", args[3].getBytes());
        }
        try (CuratorFramework client = builder.build()) {
            client.start();
            var lock = new InterProcessMutex(client, args[1]) {
                long token() throws Exception { return client.checkExists().forPath(getLockPath()).getCzxid(); }
            };
            if (args.length == 2 || !args[2].equals("try")) {
                lock.acquire();
            } else if (!lock.acquire(0, TimeUnit.SECONDS)) {
                System.out.println("the lock is held");
                return;
            }
            System.out.println("token " + lock.token());
            System.in.read();
            lock.release();
        }
    }
}
