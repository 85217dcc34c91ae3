import java.util.Scanner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * java Latches HOSTS CLIENTS WRITERS: each client leads an election of its own, and the first ones also write. Prints lines
 * of the form "CLIENT EVENT DETAIL", and ends with its standard input. The input line "visit" opens a session that reads at
 * once, as zkCli.sh does, and prints the event "result".
 */
final class Latches {
    private static final Pattern SERVER = Pattern.compile("remoteserver:[^/]*/([0-9.]+):");

    private static void tell(int client, String event, Object detail) {
        System.out.println(client + " " + event + " " + detail);
    }

    private static ZooKeeper handle(CuratorFramework client) {
        try {
            return client.getZookeeperClient().getZooKeeper();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static CuratorFramework lead(String hosts, int number) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(hosts, new ExponentialBackoffRetry(1000, 3));
        client.getConnectionStateListenable().addListener((c, state) -> {
            Matcher server = SERVER.matcher(handle(c).toString());
            tell(number, state.name(), server.find() ? server.group(1) : "-");
        });
        client.start();
        client.blockUntilConnected();
        LeaderLatch latch = new LeaderLatch(client, "/election-" + number);
        latch.addListener(new LeaderLatchListener() {
            @Override
            public void isLeader() {
                tell(number, "leads", "-");
            }

            @Override
            public void notLeader() {
                tell(number, "revoked", "-");
            }
        });
        latch.start();
        return client;
    }

    /** Writes without Curator's retries, which would hide a failure. */
    private static void write(CuratorFramework client, int number, String path) {
        while (true) {
            try {
                Thread.sleep(200);
                tell(number, "wrote", handle(client).setData(path, new byte[100], -1).getVersion());
            } catch (KeeperException e) {
                tell(number, "failed", e.code());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private static void visit(String hosts) {
        try (ZooKeeper visitor = new ZooKeeper(hosts, 60_000, event -> { })) {
            visitor.exists("/", false);
            tell(-1, "result", KeeperException.Code.OK);
        } catch (KeeperException e) {
            tell(-1, "result", e.code());
        } catch (Exception e) {
            tell(-1, "result", e.getClass().getName());
        }
    }

    public static void main(String[] args) throws Exception {
        for (int i = 0; i < Integer.parseInt(args[1]); i++) {
            int number = i;
            CuratorFramework client = lead(args[0], number);
            if (number < Integer.parseInt(args[2])) {
                String path = client.create().idempotent().forPath("/state-" + number, new byte[0]);
                new Thread(() -> write(client, number, path)).start();
            }
        }
        for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
            if (input.nextLine().equals("visit")) {
                new Thread(() -> visit(args[0])).start();
            }
        }
        System.exit(0);
    }
}
