import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/** Owner buggy|fixed SECONDS: a service that registers in each session. The bug: it takes its old session's znode for its own. */
public class Owner {
    private static final String PATH = "/worker";

    public static void main(String[] args) throws Exception {
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(System.getenv("TROUPE_SERVER"), new RetryForever(100))) {
            client.start();
            ZooKeeper registered = null;
            long end = System.nanoTime() + Long.parseLong(args[1]) * 1_000_000_000;
            for (; System.nanoTime() < end; Thread.sleep(200)) {
                ZooKeeper session = client.getZookeeperClient().getZooKeeper();
                try {
                    Stat stat = session.exists(PATH, false);
                    if (stat == null && registered == session) {
                        session.setData("/", null, -1); // fails if the session has just expired
                        throw new IllegalStateException("the session lives, but is not registered");
                    } else if (stat == null) {
                        session.create(PATH, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
                    } else if (args[0].equals("buggy") || stat.getEphemeralOwner() == session.getSessionId()) {
                        registered = session;
                    }
                } catch (KeeperException e) {
                    System.out.println("trying again after " + e.code());
                }
            }
        }
    }
}
