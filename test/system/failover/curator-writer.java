import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/** Writes under a lock, turn after turn. It repeats no request, and exits with the first error. */
final class CuratorWriter {
  private CuratorWriter() {}

  public static void main(String[] args) throws Exception {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(args[0], 12_000, 12_000, new RetryNTimes(0, 0));
    client.getConnectionStateListenable().addListener((from, state) -> System.out.println(state));
    client.start();
    client.blockUntilConnected();
    client.create().forPath("/turns");
    InterProcessMutex lock = new InterProcessMutex(client, "/lock");
    for (int turn = 0; ; turn++) {
      lock.acquire();
      client.setData().withVersion(turn).forPath("/turns");
      lock.release();
      System.out.println("turn " + turn);
    }
  }
}
