import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { Login } from "./login.ts";
import type { Platform } from "./platform.ts";
import { listenerOf } from "./routes.ts";
import { type TokenAccess, TokenVisits } from "./token-visits.ts";
import { VisitorApi, type VisitRules } from "./visit.ts";

/** Options for `serveDashboard`. */
export interface DashboardOptions extends VisitRules {
  readonly host: string;
  readonly port: number;
  /** Additional host names at which the page is served. `url` uses the first. Default: none. */
  readonly hosts?: readonly string[] | undefined;
  /** The page's TLS certificate. Default: plain HTTP. */
  readonly tls?: DashboardTls | undefined;
  /** Access to the platform with the credentials of the command that serves the dashboard. */
  readonly platform: Platform;
  /**
   * Requires a login with the dashboard's secret, or a token if `tokens` is set. Default: no login.
   */
  readonly login?: { readonly tokens?: TokenAccess | undefined } | undefined;
  /** Records chart data from startup. By default, data is recorded only while a page is open. */
  readonly recordsAlways?: boolean | undefined;
  /** Limits the server's connections, before it listens. Default: no limit. */
  readonly guard?: ((server: Server) => void) | undefined;
  /** Called when the dashboard itself fails. */
  readonly onFault: (error: unknown) => void;
}

/** The page's TLS certificate, and notifications of its renewal. */
interface DashboardTls {
  readonly current: { readonly certificate: Buffer; readonly key: Buffer };
  /** Calls the listener after `current` has changed. Returns a function that unsubscribes. */
  onRenewal(listener: () => void): () => void;
}

/** A running dashboard server. */
export interface Dashboard {
  /** URL of the page. If a login is required, the URL contains the secret. */
  readonly url: string;
  /**
   * Returns a single-use login URL, which is safe in process arguments that other users can read.
   */
  newSingleUseUrl(): string;
  close(): Promise<void>;
}

/** Serves a platform's dashboard. By default, it polls the fleet only while a page is open. */
export async function serveDashboard(options: DashboardOptions): Promise<Dashboard> {
  const { host, hosts = [], platform, onFault } = options;
  const own = new VisitorApi(platform, options.login === undefined ? "none" : "secret", options);
  const access = options.login?.tokens;
  const tokens = access && new TokenVisits(access, options, onFault);
  const login = options.login && new Login(own, tokens);
  const listener = listenerOf({ hosts: [host, ...hosts], own, login, onFault });
  const server = serverOf(options.tls, listener);
  // A proxy's pool loses the request that crosses the close of an idle connection.
  server.keepAliveTimeout = 0;
  options.guard?.(server);
  const close = async (): Promise<void> => {
    const closed = new Promise<void>((resolve) => void server.close(() => resolve()));
    server.closeAllConnections();
    await Promise.all([own.close(), tokens?.close(), closed]);
  };
  try {
    await once(server.listen(options.port, host), "listening");
  } catch (error) {
    await close();
    throw error;
  }
  if (options.recordsAlways === true) own.record();
  const page = addressOf(options, (server.address() as AddressInfo).port);
  return {
    url: login === undefined ? page : `${page}?secret=${login.secret}`,
    newSingleUseUrl: () => (login === undefined ? page : `${page}?secret=${login.newPasscode()}`),
    close,
  };
}

function serverOf(tls: DashboardTls | undefined, listener: RequestListener): Server {
  if (tls === undefined) return createServer(listener);
  const context = () => ({ cert: tls.current.certificate, key: tls.current.key });
  const server = createTlsServer(context(), listener);
  const stopRenewals = tls.onRenewal(() => server.setSecureContext(context()));
  return server.once("close", stopRenewals);
}

function addressOf({ host, hosts = [], tls }: DashboardOptions, port: number): string {
  // Browsers cannot connect to a wildcard address.
  const name = hosts[0] ?? (host === "0.0.0.0" || host === "::" ? "localhost" : host);
  const scheme = tls === undefined ? "http" : "https";
  return `${scheme}://${name.includes(":") ? `[${name}]` : name}:${port}/`;
}
