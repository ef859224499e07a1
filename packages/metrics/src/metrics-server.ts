import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo, Server, Socket } from "node:net";
import type { Family } from "./family.ts";
import { SharedPages } from "./shared-pages.ts";

/** The node state that the metrics server exposes. */
export interface Observed {
  /** Collects the current metric families. */
  families(): Promise<readonly Family[]> | readonly Family[];
  /** Tells whether the node is ready, and its problems, one sentence each. */
  readiness(): Promise<Readiness> | Readiness;
  /** Creates the listener for a TLS port. Defaults to plaintext. */
  readonly acceptor?: ((onSocket: (socket: Socket) => void) => Acceptor) | undefined;
  /**
   * Whether a caller may read the metrics, or with `isProbe` the problems, which name stores and
   * zones. Defaults to every caller.
   */
  readonly admits?: ((socket: Socket, isProbe: boolean) => boolean) | undefined;
  /** Limits the connections of the plaintext listener, before it listens. */
  readonly guard?: ((server: Server) => void) | undefined;
  /** Counts a page of metrics as memory that its connection holds. */
  readonly charge?: ((socket: Socket, bytes: number) => void) | undefined;
}

/** What `/readyz` answers. */
interface Readiness {
  readonly isReady: boolean;
  readonly problems: readonly string[];
}

/** A listener that hands its sockets to the HTTP server. */
type Acceptor = Pick<Server, "listen" | "once" | "address" | "close">;

/** A running HTTP server for metrics and health checks. */
export interface MetricsServer {
  /** The bound address, as host:port. */
  readonly address: string;
  close(): Promise<void>;
}

/** Timeout for a client to send its request. */
const requestMsMax = 5_000;
/** Timeout for a client that has stopped reading its answer. */
const stalledMsMax = 60_000;

const refusal =
  "the metrics need HTTPS and a client certificate; " +
  "issue one with `meridian certs issue prometheus`\n";

/**
 * Serves `/metrics` for Prometheus, and two probes for load balancers and orchestrators: `/livez`
 * (the process responds) and `/readyz` (the node has caught up, and serves clients).
 */
export async function serveMetrics(
  { host, port }: { readonly host: string; readonly port: number },
  observed: Observed,
): Promise<MetricsServer> {
  const pages = new SharedPages(() => observed.families());
  const server = createServer({ requestTimeout: requestMsMax }, (request, response) => {
    // A probe could cross the later close of an idle connection, and fail.
    response.setHeader("connection", "close");
    // A pipelined request gets no socket, as that closes after the first answer. Node.js stops
    // reading the connection once these refusals have piled up.
    if (response.socket === null) return tell(response, 503, "one request for each connection\n");
    answer(request, response, observed, pages).catch((error: unknown) => {
      tell(response, 500, `${(error as Error).message}\n`);
    });
  });
  server.timeout = stalledMsMax;
  if (observed.acceptor === undefined) observed.guard?.(server);
  // Node.js times requests out, and tracks connections, only from this event on.
  else server.emit("listening");
  const accepting = observed.acceptor?.((socket) => server.emit("connection", socket)) ?? server;
  await new Promise<void>((resolve, reject) => {
    accepting.once("error", reject);
    accepting.listen(port, host, resolve);
  });
  const { port: bound } = accepting.address() as AddressInfo;
  return {
    address: `${host.includes(":") ? `[${host}]` : host}:${bound}`,
    close: () =>
      new Promise((resolve) => {
        accepting.close(() => resolve());
        if (accepting !== server) server.close();
        server.closeAllConnections();
      }),
  };
}

async function answer(
  { method, url = "/", headers, socket }: IncomingMessage,
  response: ServerResponse,
  observed: Observed,
  pages: SharedPages,
): Promise<void> {
  if (method !== "GET" && method !== "HEAD") {
    response.setHeader("allow", "GET, HEAD");
    return tell(response, 405, "method not allowed; use GET or HEAD\n");
  }
  const path = url.replace(/[?#].*$/, "");
  switch (path) {
    case "/metrics": {
      if (observed.admits?.(socket, false) === false) return tell(response, 403, refusal);
      const wantsOpen = headers.accept?.includes("application/openmetrics-text") === true;
      const format = wantsOpen ? "openmetrics" : "prometheus";
      const { contentType, body } = await pages.next(format);
      observed.charge?.(socket, body.byteLength);
      return tell(response, 200, body, contentType);
    }
    case "/livez":
      return tell(response, 200, "ok\n");
    case "/readyz": {
      const { isReady, problems } = await observed.readiness();
      const shown = observed.admits?.(socket, true) === false ? [] : problems;
      const lines = shown.map((text) => `${text}\n`).join("");
      if (isReady) return tell(response, 200, `ok\n${lines}`);
      return tell(response, 503, `the node is not ready to serve clients\n${lines}`);
    }
    default:
      return tell(response, 404, "not found; use /metrics, /livez or /readyz\n");
  }
}

function tell(
  response: ServerResponse,
  status: number,
  text: string | Buffer,
  contentType: string = "text/plain; charset=utf-8",
): void {
  response.writeHead(status, { "content-type": contentType, "cache-control": "no-store" });
  response.end(text);
}
