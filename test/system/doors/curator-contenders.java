import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.retry.RetryUntilElapsed;

/** A line `RECIPE NAME` starts a contender at /RECIPE. The same line again releases its lock. */
final class CuratorContenders {
  private CuratorContenders() {}

  private static AutoCloseable acquire(CuratorFramework client, String recipe) throws Exception {
    String path = "/" + recipe;
    if (recipe.equals("latch")) {
      LeaderLatch latch = new LeaderLatch(client, path);
      latch.start();
      latch.await();
      return latch;
    }
    InterProcessReadWriteLock shared = new InterProcessReadWriteLock(client, path);
    InterProcessMutex half = recipe.equals("read") ? shared.readLock() : shared.writeLock();
    InterProcessMutex lock = recipe.equals("mutex") ? new InterProcessMutex(client, path) : half;
    lock.acquire();
    return lock::release;
  }

  public static void main(String[] args) throws Exception {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(args[0], new RetryUntilElapsed(60_000, 200));
    client.start();
    Map<String, CountDownLatch> releases = new ConcurrentHashMap<>();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String next = input.readLine(); next != null; next = input.readLine()) {
      String line = next;
      CountDownLatch release = releases.computeIfAbsent(line, key -> new CountDownLatch(2));
      release.countDown();
      if (release.getCount() == 0) continue;
      Runnable contend =
          () -> {
            try (AutoCloseable held = acquire(client, line.split(" ")[0])) {
              System.out.println("held " + line);
              release.await();
            } catch (Exception error) {
              System.out.println("FAILED: " + error);
            }
          };
      new Thread(contend).start();
    }
    System.exit(0);
  }
}
