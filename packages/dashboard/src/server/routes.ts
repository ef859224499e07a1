import type { RequestListener, ServerResponse } from "node:http";
import { getRequestListener, RequestError } from "@hono/node-server";
import { Hono, type MiddlewareHandler } from "hono";
import { Assets } from "./assets.ts";
import { type Exchange, HttpRefusal, type NodeEnv, only } from "./exchange.ts";
import { loginPage } from "./login-page.ts";
import type { Login } from "./login.ts";
import { requireHost, requireOwnOrigin } from "./origin.ts";
import type { VisitorApi } from "./visit.ts";

/**
 * Content Security Policy: no external resources or framing. The import map needs inline scripts.
 */
const policy = [
  "default-src 'self'",
  "img-src 'self' data:",
  "script-src 'self' 'unsafe-inline'",
  "style-src 'self' 'unsafe-inline'",
  "form-action 'self'",
  "frame-ancestors 'none'",
].join("; ");

/** Headers of every response. */
const headers = {
  "cache-control": "no-store",
  "content-security-policy": policy,
  "referrer-policy": "same-origin",
  "x-content-type-options": "nosniff",
};

/** What the routes serve, and to whom. */
export interface Site {
  /** The host names at which the page is served. */
  readonly hosts: readonly string[];
  /** The visit of every request, if there is no `login`. */
  readonly own: VisitorApi;
  readonly login: Login | undefined;
  /** Called for an internal error, which the caller sees as status 500. */
  readonly onFault: (error: unknown) => void;
}

/** Checks the host, origin and login of each request, and passes it to its visit. */
export function listenerOf(site: Site): RequestListener {
  const { hosts, login, onFault } = site;
  const assets = new Assets();
  // By default Hono decodes a path, which gives a route spellings that a proxy's rules may miss.
  const app = new Hono<NodeEnv>({ getPath: ({ url }) => new URL(url).pathname });
  app.use((exchange, next) => {
    requireHost(exchange.env.incoming.headers, hosts);
    return next();
  });
  app.route("/", apiRoutes(site));
  if (login !== undefined) app.route("/", loginRoutes(login));
  // Static files contain no platform data, so they need no login.
  app.use(only("GET"));
  app.get("/", (exchange) => sendAsset(exchange, assets, "index.html"));
  app.get("/assets/:name{.+}", (it) => sendAsset(it, assets, it.req.param("name")));
  app.notFound((exchange) => exchange.json({ error: "page not found" }, 404));
  app.onError((error, exchange) => {
    const body = { error: error.message };
    if (error instanceof HttpRefusal) return exchange.json(body, error.status, error.headers);
    // A caller that disconnects in the middle of its request is not a server error.
    if (!exchange.env.incoming.readableAborted) onFault(error);
    return exchange.json(body, 500);
  });
  const listener = getRequestListener(app.fetch, {
    // The process also runs code that expects Node's own `Request` and `Response`.
    overrideGlobalObjects: false,
    errorHandler: (error) => {
      if (!(error instanceof RequestError)) throw error;
      return Response.json({ error: "the address is malformed" }, { status: 400 });
    },
  });
  /** The connections on which a request waits for the answer to an earlier one. */
  const hasWaiting = new WeakSet<object>();
  return (request, response) => {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    const serve = (): void => void listener(request, response).catch(onFault);
    // A pipelined request has no socket yet. Its answer would wait in memory, perhaps for ever.
    if (response.socket !== null) return serve();
    if (hasWaiting.has(request.socket)) return refusePipelined(response);
    hasWaiting.add(request.socket);
    response.once("socket", () => hasWaiting.delete(request.socket) && queueMicrotask(serve));
  };
}

/** Node.js stops reading a connection once such refusals have piled up. */
function refusePipelined(response: ServerResponse): void {
  const error = "at most one request may wait on a connection; do not pipeline";
  response.writeHead(429, { "content-type": "application/json" }).end(JSON.stringify({ error }));
}

interface VisitEnv extends NodeEnv {
  Variables: { visit: VisitorApi };
}

const ownOrigin: MiddlewareHandler<NodeEnv> = (exchange, next) => {
  requireOwnOrigin(exchange.env.incoming.headers);
  return next();
};

/** Serves `/api` and `/v1` from the caller's visit. */
function apiRoutes({ own, login }: Site): Hono<VisitEnv> {
  const admit: MiddlewareHandler<VisitEnv> = async (exchange, next) => {
    const visit = login === undefined ? own : await login.visitOf(exchange);
    if (visit === undefined) {
      const remedy = "open the printed address, or send `authorization: Bearer` with its secret";
      throw new HttpRefusal(401, `the dashboard requires a login: ${remedy}`);
    }
    exchange.set("visit", visit);
    await next();
  };
  return new Hono<VisitEnv>()
    .use("/v1/*", ownOrigin, admit)
    .all("/v1/*", (it) => it.var.visit.call(it))
    .use("/api/*", ownOrigin, admit)
    .all("/api/actions", only("POST"), (it) => it.var.visit.act(it))
    .use("/api/*", only("GET"))
    .get("/api/stream", (it) => it.var.visit.stream(it))
    .get("/api/effect", (it) => it.var.visit.tellEffect(it))
    .get("/api/offers", (it) => it.var.visit.sendOffers(it))
    .get("/api/history", (it) => it.var.visit.sendHistory(it))
    .get("/api/map", (it) => it.var.visit.sendMap(it))
    .get("/api/view", (it) => it.var.visit.sendView(it))
    .get("/api/*", (it) => it.var.visit.ask(it));
}

/** Serves the login and the logout, and guards the page. A refusal shows the login form. */
function loginRoutes(login: Login): Hono<NodeEnv> {
  const app = new Hono<NodeEnv>();
  app.all("/login", ownOrigin, only("POST"), (it) => login.enterByForm(it));
  app.all("/logout", ownOrigin, only("POST"), (it) => login.leave(it));
  app.all("/", only("GET"), async (exchange, next) => {
    const secret = exchange.req.query("secret");
    if (secret !== undefined) return login.enterByAddress(exchange, secret);
    if ((await login.visitOf(exchange)) !== undefined) return await next();
    const page = loginPage(login.takesTokens, undefined);
    return exchange.html(page, 401, { "www-authenticate": "Bearer" });
  });
  return app.onError((error, exchange) => {
    if (!(error instanceof HttpRefusal)) throw error;
    const page = loginPage(login.takesTokens, error.message);
    return exchange.html(page, error.status, error.headers);
  });
}

function sendAsset(exchange: Exchange, assets: Assets, name: string): Response {
  const asset = assets.get(name);
  if (asset === undefined) throw new HttpRefusal(404, "page not found");
  const { type, gzipped } = asset;
  return exchange.body(gzipped, 200, { "content-type": type, "content-encoding": "gzip" });
}
