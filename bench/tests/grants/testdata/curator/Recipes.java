import java.util.concurrent.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;

/** Runs Curator's recipes with their default ACLs. The arguments are pairs of a connect string and the root to work below. */
public class Recipes {
  static void check(boolean holds, String what) {
    if (!holds) throw new AssertionError(what);
  }

  static void run(String servers, String root) throws Exception {
    RetryNTimes retry = new RetryNTimes(3, 100);
    try (CuratorFramework client = CuratorFrameworkFactory.newClient(servers, retry)) {
      client.start();
      check(client.blockUntilConnected(1, TimeUnit.MINUTES), "connect");
      CountDownLatch cached = new CountDownLatch(1);
      try (CuratorCache cache = CuratorCache.build(client, root + "/services");
          PersistentNode node = new PersistentNode(client, CreateMode.EPHEMERAL, true, root + "/services/a/b", new byte[1]);
          LeaderLatch latch = new LeaderLatch(client, root + "/leader")) {
        cache.listenable().addListener((type, before, after) -> {
          if (after != null && after.getPath().endsWith("b")) cached.countDown();
        });
        cache.start();
        node.start();
        latch.start();
        check(cached.await(1, TimeUnit.MINUTES), "the cache sees the persistent node");
        check(latch.await(1, TimeUnit.MINUTES), "leader latch");
      }
      for (InterProcessLock lock : new InterProcessLock[] {new InterProcessMutex(client, root + "/locks/mutex"),
          new InterProcessReadWriteLock(client, root + "/locks/rw").writeLock(), new InterProcessSemaphoreMutex(client, root + "/locks/semaphore")}) {
        check(lock.acquire(1, TimeUnit.MINUTES), "lock");
        lock.release();
      }
      check(new DistributedAtomicLong(client, root + "/counters/a", retry).increment().postValue() == 1, "counter");
      SimpleDistributedQueue queue = new SimpleDistributedQueue(client, root + "/queue");
      check(queue.offer(new byte[] {7}) && queue.take()[0] == 7, "queue");
      DistributedBarrier barrier = new DistributedBarrier(client, root + "/barrier");
      barrier.setBarrier();
      barrier.removeBarrier();
      check(barrier.waitOnBarrier(1, TimeUnit.MINUTES), "barrier");
      if (root.startsWith("/teams")) {
        client.getConfig().forEnsemble();
        try {
          client.getChildren().forPath("/teams");
          check(false, "the client is confined");
        } catch (KeeperException.NoAuthException expected) {
          System.out.println("confined");
        }
      }
    }
    System.out.println("passed " + root);
  }

  public static void main(String[] args) throws Exception {
    for (int i = 0; i < args.length; i += 2) run(args[i], args[i + 1]);
  }
}
