import http from "node:http";
import http2 from "node:http2";
import type { Socket } from "node:net";
import { hostname } from "node:os";
import type { Family } from "@meridian/metrics/family";
import type { Clock } from "@meridian/serving";
import { metricsPage, single } from "../metrics-page.ts";
import { type DoorFacts, isServing, modeOf, type NodeState, versionOf } from "./door-facts.ts";
import type { Inspector, Pace } from "./inspections.ts";

/** Maximum time for a caller to send its request and read the response. */
const callMaxMs = 10_000;

/** Four-letter aliases of commands that also have a long name. */
const shortNames: Readonly<Record<string, string>> = {
  cons: "connections",
  conf: "configuration",
  crst: "connection_stat_reset",
  envi: "environment",
  isro: "is_read_only",
  lead: "leader",
  mntr: "monitor",
  srst: "stat_reset",
  srvr: "server_stats",
  stat: "stats",
  wchc: "watches",
  wchp: "watches_by_path",
  wchs: "watch_summary",
};

/** Commands that list clients, or the paths that clients own or watch. */
const inspecting: ReadonlySet<string> = new Set([
  "connections",
  "dump",
  "watches",
  "watches_by_path",
]);

/** Maximum concurrent requests on an HTTP/2 connection, until the door sends GOAWAY. */
const streamsMax = 16;

type Answer = Readonly<Record<string, unknown>>;
type Command = (status: NodeState, showsClients: boolean, pace: Pace) => Answer | Promise<Answer>;

/** An HTTP/1.1 or HTTP/2 response. */
interface Page {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

/**
 * The pages of ZooKeeper's AdminServer (`/commands/NAME`) for monitoring tools and probes, and
 * `/metrics` for Prometheus. They share the door's port: the first bytes of a connection show
 * whether it uses HTTP/1.1 or HTTP/2. In both cases, the connection closes after the response.
 */
export class AdminPages {
  readonly #facts: DoorFacts;
  readonly #clock: Clock;
  readonly #server: http.Server;
  readonly #http2Server: http2.Http2Server;
  readonly #sockets = new Set<Socket>();
  /** The connections that have not sent their HTTP/1.1 request yet. Later requests are ignored. */
  readonly #unasked = new WeakMap<Socket, Inspector>();
  readonly #answers: Readonly<Record<string, Command>> = {
    ruok: () => ({}),
    is_read_only: (status) => ({ read_only: !isServing(status) }),
    leader: (status) => ({ is_leader: status.state === "leader" }),
    monitor: (status) => this.#facts.metrics(status),
    server_stats: (status) => this.#server_stats(status),
    stats: (status, showsClients) => ({
      ...this.#server_stats(status),
      ...this.#connections(showsClients),
    }),
    connections: (_, showsClients) => this.#connections(showsClients),
    configuration: () => ({ client_port: this.#facts.place.port, max_client_cnxns: 0 }),
    environment: (status) => ({
      "zookeeper.version": versionOf(status),
      "host.name": hostname(),
      "os.name": process.platform,
      "os.arch": process.arch,
    }),
    dump: (status) => ({
      session_id_to_ephemeral_paths:
        status.store && Object.fromEntries(this.#facts.ephemerals(status)),
    }),
    watches: async (_status, _shows, pace) => ({
      session_id_to_watched_paths: Object.fromEntries(await this.#facts.watched(pace)),
    }),
    watches_by_path: async (_status, _shows, pace) => ({
      path_to_session_ids: Object.fromEntries(await this.#facts.watchers(pace)),
    }),
    watch_summary: async (_status, _shows, pace) => {
      const { sessions, paths, watches } = await this.#facts.watchSummary(pace);
      return { num_connections: sessions, num_paths: paths, num_total_watches: watches };
    },
    stat_reset: () => {
      this.#facts.traffic.reset();
      return {};
    },
    connection_stat_reset: () => {
      this.#facts.resetConnections();
      return {};
    },
  };

  constructor(facts: DoorFacts, clock: Clock) {
    this.#clock = clock;
    this.#facts = facts;
    this.#server = http.createServer((request, response) => {
      const inspector = this.#unasked.get(request.socket);
      // Node.js stops reading a connection only once unsent responses have piled up.
      if (inspector === undefined) return void response.writeHead(503).end();
      this.#unasked.delete(request.socket);
      this.#answer(request.url ?? "", inspector).then(
        (page) =>
          page &&
          response
            .writeHead(page.status, { ...headersOf(page), connection: "close" })
            .end(page.text),
        () => response.destroy(),
      );
    });
    this.#http2Server = http2.createServer({ settings: { maxConcurrentStreams: streamsMax } });
  }

  /** Serves a connection whose first bytes have not been consumed yet. */
  adopt(inspector: Inspector, isHttp2: boolean): void {
    const { socket } = inspector;
    this.#sockets.add(socket);
    const stopTimer = this.#clock.after(callMaxMs, () => socket.destroy());
    socket.once("close", () => {
      stopTimer();
      this.#sockets.delete(socket);
    });
    // TLS may be in the middle of delivering records. A session started now would receive the next
    // record before the bytes buffered in the socket.
    if (isHttp2) return this.#clock.defer(() => this.#adoptHttp2(inspector));
    this.#unasked.set(socket, inspector);
    this.#server.emit("connection", socket);
    // An explicitly paused socket does not resume automatically.
    socket.resume();
  }

  /** Closes all connections. */
  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #adoptHttp2(inspector: Inspector): void {
    const { socket } = inspector;
    if (socket.destroyed) return;
    // Each request listens for the end of the connection.
    socket.setMaxListeners(4 * streamsMax);
    // `session.socket` is only a proxy, so the session's socket is recorded here.
    const serve = (session: http2.ServerHttp2Session): void => this.#serveHttp2(session, inspector);
    this.#http2Server.on("session", serve);
    this.#http2Server.emit("connection", socket);
    this.#http2Server.off("session", serve);
  }

  #serveHttp2(session: http2.ServerHttp2Session, inspector: Inspector): void {
    session.on("stream", (stream, { ":method": method, ":path": url = "" }) => {
      stream.on("error", () => stream.destroy());
      session.close();
      if (method !== "GET") return stream.close(http2.constants.NGHTTP2_CANCEL);
      this.#answer(url, inspector)
        .then((page) => {
          if (page === undefined) return;
          stream.respond({ ":status": page.status, ...headersOf(page) });
          stream.resume().end(page.text);
        })
        .catch((error: Error) => stream.destroy(error));
    });
  }

  #answer(url: string, inspector: Inspector): Promise<Page | undefined> {
    const [path = ""] = url.split("?", 1);
    const [, name = ""] = /^\/commands\/([^/]+)$/.exec(path) ?? [];
    const command = Object.hasOwn(shortNames, name) ? (shortNames[name] as string) : name;
    const isListing = inspecting.has(command) || command === "watch_summary";
    return this.#facts.inspections.run(inspector, isListing, (pace) => {
      return this.#page(path, command, inspector.socket, pace);
    });
  }

  async #page(path: string, command: string, socket: Socket, pace: Pace): Promise<Page> {
    if (command !== "") {
      const answer = await this.#run(command, socket, pace);
      return {
        status: 200,
        type: "application/json",
        text: `${JSON.stringify(answer, undefined, 2)}\n`,
      };
    }
    if (path === "/metrics") {
      const metrics = Object.entries(this.#facts.metrics(await this.#facts.place.status()));
      const gauges = metrics.flatMap(([name, value]): Family[] => {
        return typeof value === "number" ? [{ ...single(name, name, value), type: "gauge" }] : [];
      });
      return await metricsPage(gauges);
    }
    if (!/^\/commands\/?$/.test(path))
      return { status: 404, type: "text/plain", text: "not found\n" };
    const links = Object.keys(this.#answers).map(
      (name) => `<a href="/commands/${name}">${name}</a>`,
    );
    return { status: 200, type: "text/html; charset=utf-8", text: `${links.join("\n<br/>\n")}\n` };
  }

  /** As in ZooKeeper, errors are reported in the response body. */
  async #run(command: string, socket: Socket, pace: Pace): Promise<Answer> {
    const answer = Object.hasOwn(this.#answers, command) ? this.#answers[command] : undefined;
    if (answer === undefined) return { command, error: `Unknown command: ${command}` };
    const showsClients = this.#facts.showsClientsTo(socket);
    if (inspecting.has(command) && !showsClients) {
      return { command, error: "access rules are enabled: only admins can list clients and paths" };
    }
    return {
      ...(await answer(await this.#facts.place.status(command === "dump"), showsClients, pace)),
      command,
      error: null,
    };
  }

  #server_stats(status: NodeState): Answer {
    const metrics = this.#facts.metrics(status);
    const { packets_sent, packets_received, outstanding_requests, uptime } = metrics;
    const { avg_latency, max_latency, min_latency, num_alive_connections } = metrics;
    return {
      version: versionOf(status),
      read_only: !isServing(status),
      server_stats: {
        packets_sent,
        packets_received,
        server_state: modeOf(status),
        last_processed_zxid: status.store?.revision,
        outstanding_requests,
        avg_latency,
        max_latency,
        min_latency,
        num_alive_client_connections: num_alive_connections,
        uptime,
      },
      node_count: metrics["znode_count"],
    };
  }

  #connections(showsClients: boolean): Answer {
    const connections = (showsClients ? [...this.#facts.connections] : []).map((connection) => {
      const { address, received, sent, session, sinceMs } = connection;
      return {
        remote_socket_address: address,
        outstanding_requests: session?.openRequests ?? 0,
        packets_received: received,
        packets_sent: sent,
        session_id: session?.welcome?.sessionId ?? 0,
        established: sinceMs,
        session_timeout: session?.welcome?.timeoutMs ?? 0,
      };
    });
    return { connections, secure_connections: [] };
  }
}

function headersOf({ type, text }: Page): http.OutgoingHttpHeaders {
  return { "content-type": type, "content-length": Buffer.byteLength(text) };
}
