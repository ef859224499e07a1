package org.apache.zookeeper.test;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.management.ObjectName;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.PortAssignment;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs classes of ZooKeeper's tests against a server in another process.
 *
 * <p>The arguments are the server's port, the first and last port that tests may use, the file for
 * the results, and the classes. A result is a line with the test's name, a tab, and its failure.
 */
class TestRunner {
  private static int serverPort;

  public static void main(String[] args) throws Exception {
    serverPort = Integer.parseInt(args[0]);
    assignPorts(Integer.parseInt(args[1]), Integer.parseInt(args[2]));
    System.setProperty(ServerCnxnFactory.ZOOKEEPER_SERVER_CNXN_FACTORY, Relay.class.getName());
    try (PrintStream results = new PrintStream(args[3])) {
      for (String name : List.of(args).subList(4, args.length)) {
        // ZooKeeper's build gives each class a process, so classes leave properties behind.
        Properties before = (Properties) System.getProperties().clone();
        run(name, results);
        System.setProperties(before);
      }
    }
    System.exit(0);
  }

  private static void run(String name, PrintStream results) {
    var selector = DiscoverySelectors.selectClass("org.apache.zookeeper." + name);
    var request = LauncherDiscoveryRequestBuilder.request().selectors(selector).build();
    LauncherFactory.create().execute(request, new TestExecutionListener() {
      @Override
      public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (!test.isTest() && result.getThrowable().isEmpty()) return;
        String failure = result.getThrowable().map(Throwable::toString).orElse("");
        results.println(name + "." + nameOf(test) + "\t" + failure.replaceAll("\\s+", " "));
      }
    });
  }

  /** The name of a test's method, followed by the number of its arguments' row if it has one. */
  private static String nameOf(TestIdentifier test) {
    if (!(test.getSource().orElse(null) instanceof MethodSource method)) return "";
    String id = test.getUniqueId();
    String row = id.contains("#") ? id.substring(id.lastIndexOf('#'), id.length() - 1) : "";
    return method.getMethodName() + row;
  }

  private static void assignPorts(int first, int last) throws ReflectiveOperationException {
    var range = PortAssignment.class.getDeclaredField("portRange");
    var next = PortAssignment.class.getDeclaredField("nextPort");
    var create = range.getType().getDeclaredConstructor(int.class, int.class);
    range.setAccessible(true);
    next.setAccessible(true);
    create.setAccessible(true);
    range.set(null, create.newInstance(first, last));
    next.set(null, first);
  }

  /**
   * Stands where a test expects its own server, and passes each connection on. Stopping it cuts the
   * connections. Starting it with a new data directory empties the server's tree. Starting it with
   * the same one renews the sessions that were cut, as a restart of the server would.
   */
  public static class Relay extends ServerCnxnFactory {
    /** A handshake's answer: length, version, timeout, session id, and a password of 16 bytes. */
    private static final int WELCOME_BYTES = 40;
    private static final List<byte[]> cut = new ArrayList<>();
    private static File directory;
    private final Map<Socket, byte[]> welcomes = new ConcurrentHashMap<>();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private ServerSocket listener;
    private Thread acceptor;

    @Override
    public void configure(InetSocketAddress address, int most, int backlog, boolean isSecure)
        throws IOException {
      listener = new ServerSocket();
      listener.setReuseAddress(true);
      listener.bind(new InetSocketAddress("127.0.0.1", address.getPort()), 1000);
    }

    @Override
    public void startup(ZooKeeperServer unused, boolean isStarted)
        throws IOException, InterruptedException {
      File wanted = unused.getTxnLogFactory().getSnapDir();
      if (!wanted.equals(directory)) emptyTree();
      else for (byte[] welcome : cut) renew(welcome);
      cut.clear();
      directory = wanted;
      start();
    }

    @Override
    public void start() {
      acceptor = inBackground(() -> {
        while (true) {
          Socket client = listener.accept();
          Socket server = new Socket("127.0.0.1", serverPort);
          sockets.addAll(List.of(client, server));
          pass(client, server);
          pass(server, client);
        }
      });
    }

    /** Returns the server's first bytes, and keeps them if they open a session. */
    private byte[] noteWelcome(Socket server) throws IOException {
      byte[] first = server.getInputStream().readNBytes(WELCOME_BYTES);
      ByteBuffer fields = ByteBuffer.wrap(first);
      boolean isWelcome = first.length == WELCOME_BYTES && fields.getInt(4) == 0;
      if (isWelcome && fields.getLong(12) != 0) welcomes.put(server, first);
      return first;
    }

    /** Resumes a session for a moment. A hello has the fields of its answer, after a zxid. */
    private static void renew(byte[] welcome) throws IOException {
      ByteBuffer hello = ByteBuffer.allocate(WELCOME_BYTES + Long.BYTES);
      hello.putInt(hello.capacity() - Integer.BYTES).putInt(0).putLong(0);
      hello.put(welcome, 8, WELCOME_BYTES - 8);
      try (Socket server = new Socket("127.0.0.1", serverPort)) {
        server.setSoTimeout(30_000);
        server.getOutputStream().write(hello.array());
        server.getInputStream().readNBytes(WELCOME_BYTES);
      }
    }

    private void pass(Socket from, Socket to) {
      inBackground(() -> {
        try {
          to.setTcpNoDelay(true);
          if (from.getPort() == serverPort) to.getOutputStream().write(noteWelcome(from));
          from.getInputStream().transferTo(to.getOutputStream());
        } finally {
          welcomes.remove(from);
          // The connection is over once both directions have ended.
          if (sockets.remove(from) && sockets.contains(to)) to.shutdownOutput();
          else try (from; to) {}
        }
      });
    }

    @Override
    public void shutdown() {
      try {
        listener.close();
        join();
        cut.addAll(welcomes.values());
        for (Socket socket : sockets) socket.close();
      } catch (IOException | InterruptedException error) {
        throw new IllegalStateException(error);
      }
    }

    @Override
    public void join() throws InterruptedException {
      if (acceptor != null) acceptor.join();
    }

    @Override public int getLocalPort() { return listener.getLocalPort(); }
    @Override public InetSocketAddress getLocalAddress() { throw unreachable(); }
    @Override public Iterable<ServerCnxn> getConnections() { throw unreachable(); }
    @Override public void reconfigure(InetSocketAddress address) { throw unreachable(); }
    @Override public int getMaxClientCnxnsPerHost() { throw unreachable(); }
    @Override public void setMaxClientCnxnsPerHost(int most) { throw unreachable(); }
    @Override public int getSocketListenBacklog() { throw unreachable(); }
    @Override public void closeAll(ServerCnxn.DisconnectReason reason) { throw unreachable(); }
    @Override public void resetAllConnectionStats() { throw unreachable(); }

    @Override
    public Iterable<Map<String, Object>> getAllConnectionInfo(boolean isBrief) {
      throw unreachable();
    }
  }

  private static RuntimeException unreachable() {
    return new UnsupportedOperationException("the test reaches into the server");
  }

  private static void emptyTree() throws IOException, InterruptedException {
    try (ZooKeeper client = new ZooKeeper("127.0.0.1:" + serverPort, 30_000, event -> {})) {
      client.addAuthInfo("digest", "super:test".getBytes());
      client.setACL("/", ZooDefs.Ids.OPEN_ACL_UNSAFE, -1);
      client.setData("/", new byte[0], -1);
      deleteBelow(client, "");
      List<String> left = client.getChildren("/", false);
      left.remove("zookeeper");
      if (!left.isEmpty()) throw new IOException("cannot delete " + left);
    } catch (KeeperException error) {
      throw new IOException("cannot empty the tree", error);
    }
  }

  /** Sends the deletions of a node's descendants. The session's later reads wait for them. */
  private static void deleteBelow(ZooKeeper client, String path)
      throws KeeperException, InterruptedException {
    List<String> paths = new ArrayList<>();
    for (String name : client.getChildren(path.isEmpty() ? "/" : path, false)) {
      paths.add(path + "/" + name);
    }
    paths.remove("/zookeeper");
    for (String child : paths) {
      Stat stat = client.exists(child, false);
      if (stat != null && stat.getNumChildren() > 0) deleteBelow(client, child);
    }
    for (String child : paths) client.delete(child, -1, (code, at, context) -> {}, null);
  }

  private interface SocketWork {
    void run() throws IOException;
  }

  private static Thread inBackground(SocketWork work) {
    Thread thread = new Thread(() -> {
      try {
        work.run();
      } catch (IOException closed) {
        // A closed socket is how this work ends.
      }
    });
    thread.setDaemon(true);
    thread.start();
    return thread;
  }
}

/** Replaces the class by which the tests look for their server's beans in their own process. */
class JMXEnv {
  public static void setUp() {}
  public static void tearDown() {}
  public static Set<ObjectName> ensureAll(String... names) { return new HashSet<>(); }
  public static Set<ObjectName> ensureOnly(String... names) { return new HashSet<>(); }
  public static Set<ObjectName> ensureParent(String... names) { return new HashSet<>(); }
}
