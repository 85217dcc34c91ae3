import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** Performs a run for each line "OPERATION CLIENTS MILLISECONDS ADDRESS..." of its input, and prints the operations per second. */
public final class Load {
    private static final byte[] VALUE = new byte[1024];

    private static void operate(String operation, ZooKeeper client, String path) throws Exception {
        if (operation.equals("set")) {
            client.setData(path, VALUE, -1);
            return;
        }
        String own = client.create(path + "/lock-", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
        if (!own.endsWith(Collections.min(client.getChildren(path, false)))) {
            throw new IllegalStateException("another client holds " + path);
        }
        client.delete(own, -1);
    }

    private static double rateOfOneClient(String operation, String address, long nanos) throws Exception {
        try (ZooKeeper client = new ZooKeeper(address, 30_000, event -> {})) {
            String path = client.create("/java-", VALUE, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL);
            for (long end = System.nanoTime() + nanos / 20; System.nanoTime() < end; ) { // until the other clients run too
                operate(operation, client, path);
            }
            long start = System.nanoTime();
            long operations = 0;
            do {
                operate(operation, client, path);
                operations++;
            } while (System.nanoTime() - start < nanos);
            double rate = operations * 1e9 / (System.nanoTime() - start);
            client.delete(path, -1);
            return rate;
        }
    }

    private static double run(ExecutorService threads, String[] words) throws Exception {
        List<Callable<Double>> clients = new ArrayList<>();
        for (int i = 0; i < Integer.parseInt(words[1]); i++) {
            String address = words[3 + i % (words.length - 3)];
            clients.add(() -> rateOfOneClient(words[0], address, Long.parseLong(words[2]) * 1_000_000));
        }
        double total = 0;
        for (Future<Double> rate : threads.invokeAll(clients)) {
            total += rate.get();
        }
        return total;
    }

    public static void main(String[] args) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        try {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                System.out.println("rate " + run(threads, line.split(" ")));
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
