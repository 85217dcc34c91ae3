import java.util.ArrayList;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.RetryForever;

/** Leaders buggy|fixed SECONDS: three contenders. The bug: the error policy lets a suspended leader go on. */
public class Leaders {
    public static void main(String[] args) throws Exception {
        List<LeaderLatch> latches = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            var builder = CuratorFrameworkFactory.builder().connectString(System.getenv("TROUPE_SERVER")).retryPolicy(new RetryForever(100));
            if (args[0].equals("buggy")) {
                builder.connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy());
            }
            CuratorFramework client = builder.build();
            client.start();
            latches.add(new LeaderLatch(client, "/scheduler"));
            latches.get(i).start();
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
