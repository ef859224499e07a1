import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryUntilElapsed;

/** Holds a lock that a second session waits for. The first line of input releases it. */
final class CuratorHolder {
  private CuratorHolder() {}

  private static CuratorFramework connected(String servers) {
    RetryUntilElapsed retry = new RetryUntilElapsed(60_000, 200);
    CuratorFramework client = CuratorFrameworkFactory.newClient(servers, 20_000, 20_000, retry);
    client.getConnectionStateListenable().addListener((from, state) -> System.out.println(state));
    client.start();
    return client;
  }

  public static void main(String[] args) throws Exception {
    CuratorFramework holder = connected(args[0]);
    CuratorFramework waiter = connected(args[0]);
    InterProcessMutex lock = new InterProcessMutex(holder, "/lock");
    lock.acquire();
    Thread waiting =
        new Thread(
            () -> {
              try {
                new InterProcessMutex(waiter, "/lock").acquire();
                System.out.println("the waiter has the lock");
              } catch (Exception error) {
                System.out.println("FAILED: " + error);
              }
            });
    waiting.start();
    while (lock.getParticipantNodes().size() < 2) TimeUnit.MILLISECONDS.sleep(50);
    long before = holder.setData().forPath("/lock").getMzxid();
    System.out.println("ready");

    new BufferedReader(new InputStreamReader(System.in)).readLine();
    boolean grows = holder.setData().forPath("/lock").getMzxid() > before;
    System.out.println("releasing " + lock.getParticipantNodes().size() + " " + grows);
    lock.release();
    waiting.join();
    System.exit(0);
  }
}
