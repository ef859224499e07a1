import com.google.protobuf.ByteString;
import com.google.rpc.RetryInfo;
import io.grpc.Channel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.meridian.v1.*;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** Takes turns at a lock and counts them, until the configuration says "stop". */
class Example {
  static final String CONFIG = "/global/example/config";
  static final String LOCK = "/global/example/lock";
  static final String COUNTER = "/global/example/turns";
  static final long DEADLINE_MS = 10_000;

  static final List<Channel> nodes = new ArrayList<>();
  static volatile int current;
  static volatile boolean stopped;
  static volatile boolean closed;
  static volatile Moment renewed;
  static volatile long timeoutMs;

  /** Both clocks: the monotonic one stands still in a suspend, and the other may be set back. */
  record Moment(long nanos, long wallMs) {
    Moment() {
      this(System.nanoTime(), System.currentTimeMillis());
    }

    long ageMs() {
      return Math.max((System.nanoTime() - nanos) / 1_000_000, System.currentTimeMillis() - wallMs);
    }
  }

  public static void main(String[] args) {
    for (String endpoint : System.getenv("MERIDIAN_ENDPOINTS").split(",")) {
      var channel = ManagedChannelBuilder.forTarget(endpoint).usePlaintext();
      // Pings end a watch whose node is frozen or cut off.
      nodes.add(channel.keepAliveTime(10, TimeUnit.SECONDS).build());
    }
    inBackground(Example::followConfig);
    var opening = OpenSessionRequest.newBuilder().setPath(LOCK).setTimeoutMs(30_000).build();
    var opened = renew(node -> recipes(node, DEADLINE_MS).openSession(opening));
    timeoutMs = opened.getTimeoutMs();
    inBackground(
        () -> {
          for (; ; pause(50)) ensureSession();
        });
    inBackground(() -> keepAlive(opened));
    while (!stopped) {
      takeTurn(opened.getSession());
      count();
    }
    closed = true;
    var closing = CloseSessionRequest.newBuilder().setSession(opened.getSession()).build();
    call(node -> recipes(node, DEADLINE_MS).closeSession(closing));
  }

  static void takeTurn(String session) {
    var lock = LockRequest.newBuilder().setPath(LOCK).setSession(session).build();
    long token = call(node -> recipes(node, DEADLINE_MS).lock(lock)).getFencingToken();
    ensureSession();
    // Do the work here, and pass the token to whatever the lock protects.
    say("holds " + token);
    pause(50);
    say("releases " + token);
    var unlock = UnlockRequest.newBuilder().setPath(LOCK).setSession(session);
    call(node -> recipes(node, DEADLINE_MS).unlock(unlock.setFencingToken(token).build()));
  }

  static void count() {
    // Every repetition has the same id, so the turn counts once.
    var once = CallOptions.newBuilder().setRequestId(UUID.randomUUID().toString());
    var add = AddRequest.newBuilder().setPath(COUNTER).setAmount(1).setOptions(once).build();
    say("counted " + call(node -> recipes(node, DEADLINE_MS).add(add)).getValue());
  }

  static void keepAlive(OpenSessionResponse opened) {
    var request = KeepAliveRequest.newBuilder().setSession(opened.getSession()).build();
    long thirdMs = opened.getTimeoutMs() / 3;
    while (true) {
      pause(thirdMs - renewed.ageMs());
      renew(node -> recipes(node, thirdMs / 2).keepAlive(request));
    }
  }

  /** The session lasts for its timeout from when the successful attempt was sent. */
  static <T> T renew(Function<Channel, T> attempt) {
    return call(
        node -> {
          var sent = new Moment();
          T answer = attempt.apply(node);
          renewed = sent;
          return answer;
        });
  }

  /** Ends the program a tenth of the timeout before the servers can give its lock to another. */
  static void ensureSession() {
    if (renewed.ageMs() < timeoutMs * 9 / 10) return;
    throw new IllegalStateException("the session is lost: no renewal was confirmed in time");
  }

  static void followConfig() {
    var read = GetRequest.newBuilder().setGet(Get.newBuilder().setPath(CONFIG)).build();
    var first =
        call(node -> tree(node).withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS).get(read));
    configure(first.getResponse().getNode().getData());
    var watch = Watch.newBuilder().setPath(CONFIG).setKind(WatchKind.WATCH_KIND_PERSISTENT);
    var request = WatchRequest.newBuilder().setWatch(watch.setWithData(true));
    request.getOptionsBuilder().setToken(first.getToken());
    while (true) {
      call(
          node -> {
            for (var messages = tree(node).watch(request.build()); messages.hasNext(); ) {
              var message = messages.next();
              message.getEvents().getEventsList().forEach(event -> configure(event.getData()));
              // With this token, the next node goes on where this one stopped.
              request.getOptionsBuilder().setToken(message.getToken());
            }
            return null;
          });
    }
  }

  static void configure(ByteString data) {
    say("config " + data.toStringUtf8());
    stopped = data.toStringUtf8().equals("stop");
  }

  /** Repeats a call at one endpoint after the other, starting with the last that worked. */
  static <T> T call(Function<Channel, T> attempt) {
    for (int at = current; ; at = (at + 1) % nodes.size()) {
      try {
        T answer = attempt.apply(nodes.get(at));
        current = at;
        return answer;
      } catch (StatusRuntimeException error) {
        if (!isRepeatable(error)) throw error;
      }
      pause(100);
    }
  }

  static boolean isRepeatable(StatusRuntimeException error) {
    return switch (error.getStatus().getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, UNKNOWN -> true;
      // Overload passes, and comes with a RetryInfo. A full quota or a large value does not.
      case RESOURCE_EXHAUSTED ->
          StatusProto.fromThrowable(error).getDetailsList().stream()
              .anyMatch(detail -> detail.is(RetryInfo.class));
      default -> false;
    };
  }

  static CoordinationGrpc.CoordinationBlockingStub tree(Channel node) {
    return CoordinationGrpc.newBlockingStub(node);
  }

  static RecipesGrpc.RecipesBlockingStub recipes(Channel node, long deadlineMs) {
    return RecipesGrpc.newBlockingStub(node).withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
  }

  /** Without its session or its configuration, the program must not go on. */
  static void inBackground(Runnable work) {
    var thread = new Thread(work);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler(
        (failed, error) -> {
          if (closed) return;
          error.printStackTrace();
          System.exit(1);
        });
    thread.start();
  }

  static void say(String line) {
    System.out.print("java " + line + "\n");
  }

  static void pause(long ms) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
  }
}
