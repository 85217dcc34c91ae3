import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

/** Three members that discover each other, cache a subtree, and elect a leader. */
public class Main {
    public static void main(String[] args) throws Exception {
        for (int i = 0; i < 3; i++) {
            var client = CuratorFrameworkFactory.newClient(System.getenv("TROUPE_SERVER"), new RetryForever(500));
            client.start();
            var instance = ServiceInstance.<Void>builder().name("api").address("127.0.0.1").build();
            var discovery = ServiceDiscoveryBuilder.builder(Void.class).client(client).basePath("/services").thisInstance(instance).build();
            discovery.start();
            discovery.serviceCacheBuilder().name("api").build().start();
            CuratorCache.build(client, "/config").start();
            new LeaderLatch(client, "/leader").start();
        }
        Thread.currentThread().join();
    }
}
