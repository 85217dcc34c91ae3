import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/** JavaClient SERVERS PATH CA SASL USER PASSWORD CERTIFICATE: see library.go. */
final class JavaClient {
    public static void main(String[] args) {
        try {
            run(args[0], args[1], args[2], Boolean.parseBoolean(args[3]), args[4], args[5], args[6]);
        } catch (Throwable e) { // the library's threads must not keep the process alive
            e.printStackTrace();
            System.exit(1);
        }
    }

    /** Sets up logging, TLS and SASL for all clients of this process. */
    static void configure(String ca, boolean sasl, String user, String password, String certificate) {
        System.setProperty("org.slf4j.simpleLogger.showDateTime", "true");
        System.setProperty("org.slf4j.simpleLogger.dateTimeFormat", "HH:mm:ss.SSS");
        if (!ca.isEmpty()) {
            System.setProperty("zookeeper.client.secure", "true");
            System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
            System.setProperty("zookeeper.ssl.trustStore.location", ca);
        }
        if (!certificate.isEmpty()) {
            System.setProperty("zookeeper.ssl.keyStore.location", certificate);
        }
        if (sasl) {
            useDigestLogin(user, password);
        }
    }

    private static void run(String servers, String path, String ca, boolean sasl, String user, String password, String certificate)
        throws Exception {
        configure(ca, sasl, user, password, certificate);
        while (true) {
            try (ZooKeeper zk = new ZooKeeper(servers, 10000, event -> {})) {
                if (!sasl) {
                    zk.addAuthInfo("digest", (user + ":" + password).getBytes());
                }
                runSession(zk, path);
            } catch (KeeperException.SessionExpiredException e) {
                System.err.println("opening a new session after " + e);
            }
        }
    }

    private static void useDigestLogin(String user, String password) {
        AppConfigurationEntry[] login = {new AppConfigurationEntry("org.apache.zookeeper.server.auth.DigestLoginModule",
            AppConfigurationEntry.LoginModuleControlFlag.REQUIRED, Map.of("username", user, "password", password))};
        Configuration.setConfiguration(new Configuration() {
            @Override
            public AppConfigurationEntry[] getAppConfigurationEntry(String section) {
                return login;
            }
        });
    }

    private static void runSession(ZooKeeper zk, String path) throws KeeperException, InterruptedException {
        String ephemeral = null;
        while (true) {
            try {
                sync(zk, path);
                if (ephemeral == null) {
                    ephemeral = zk.create(path + "-alive-", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL_SEQUENTIAL);
                }
                if (zk.exists(ephemeral, false) == null) {
                    System.out.println("lost");
                }
                writeOnce(zk, path);
            } catch (KeeperException.ConnectionLossException | KeeperException.SessionMovedException e) {
                // the library reconnects, and delays the next request until its next attempt
            } catch (KeeperException.NodeExistsException e) {
                // a create of the previous connection was still in flight
            }
        }
    }

    private static void sync(ZooKeeper zk, String path) throws KeeperException, InterruptedException {
        BlockingQueue<KeeperException.Code> result = new ArrayBlockingQueue<>(1);
        zk.sync(path, (code, synced, context) -> result.add(KeeperException.Code.get(code)), null);
        KeeperException.Code code = result.take();
        if (code != KeeperException.Code.OK) {
            throw KeeperException.create(code);
        }
    }

    private static void writeOnce(ZooKeeper zk, String path) throws KeeperException, InterruptedException {
        BlockingQueue<EventType> events = new ArrayBlockingQueue<>(1);
        Stat stat = new Stat();
        try {
            // The library restores the watch on each new connection, so only an expiry ends the wait without the change.
            zk.getData(path, event -> {
                if (event.getType() != EventType.None || event.getState() == KeeperState.Expired) {
                    events.offer(event.getType());
                }
            }, stat);
        } catch (KeeperException.NoNodeException e) {
            zk.create(path, null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
            return;
        }
        System.out.println("read " + stat.getVersion());
        // The watch is not set again: to read with each connection would hide that a server has lost it.
        do {
            Thread.sleep(200);
        } while (!tryWrite(zk, path, stat.getVersion()));
        if (events.take() == EventType.NodeDataChanged) {
            System.out.println("notified");
        }
    }

    /** Reports whether the znode has got a later version. */
    private static boolean tryWrite(ZooKeeper zk, String path, int version) throws KeeperException, InterruptedException {
        try {
            System.out.println("acked " + zk.setData(path, null, version).getVersion());
        } catch (KeeperException.ConnectionLossException | KeeperException.SessionMovedException e) {
            return false;
        } catch (KeeperException.BadVersionException e) {
            // an earlier attempt has succeeded
        }
        return true;
    }
}
