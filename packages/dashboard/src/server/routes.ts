import type { IncomingMessage, ServerResponse } from "node:http";
import { Assets } from "./assets.ts";
import { type Exchange, HttpRefusal, requireMethod, sendJson } from "./exchange.ts";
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

/** Checks the host, origin and login of each request, and passes it to its visit. */
export class Routes {
  readonly #assets = new Assets();
  readonly #hosts: readonly string[];
  readonly #own: VisitorApi;
  readonly #login: Login | undefined;

  /** Without `login`, every request belongs to the `own` visit. */
  constructor(hosts: readonly string[], own: VisitorApi, login: Login | undefined) {
    this.#hosts = hosts;
    this.#own = own;
    this.#login = login;
  }

  /** Handles a request. Rejects only on an internal error, after responding with 500. */
  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    try {
      requireHost(request.headers, this.#hosts);
      const address = `http://page${request.url}`;
      if (!URL.canParse(address)) throw new HttpRefusal(400, "the address is malformed");
      await this.#route({ request, response, url: new URL(address) });
    } catch (error) {
      if (error instanceof HttpRefusal) {
        announce(response, error);
        return sendJson(response, error.status, { error: error.message });
      }
      // A caller that disconnects in the middle of its request is not a server error.
      if (request.readableAborted) return;
      if (response.headersSent) response.end();
      else sendJson(response, 500, { error: (error as Error).message });
      throw error;
    }
  }

  async #route(exchange: Exchange): Promise<void> {
    const { request, url } = exchange;
    const path = url.pathname;
    const login = this.#login;
    if (/^\/(?:api|v1)\//.test(path)) {
      requireOwnOrigin(request.headers);
      const visit = login === undefined ? this.#own : await login.visitOf(request);
      if (visit !== undefined) return await visit.answer(exchange);
      const remedy = "open the printed address, or send `authorization: Bearer` with its secret";
      throw new HttpRefusal(401, `the dashboard requires a login: ${remedy}`);
    }
    if (login !== undefined && ["/", "/login", "/logout"].includes(path)) {
      return await this.#enter(exchange, login).catch((error: unknown) => {
        if (!(error instanceof HttpRefusal)) throw error;
        sendLoginPage(exchange, login, error);
      });
    }
    this.#sendAsset(exchange, path === "/" ? "index.html" : path.replace(/^\/assets\//, ""));
  }

  /** Serves the login and logout URLs. */
  async #enter(exchange: Exchange, login: Login): Promise<void> {
    const { request, url } = exchange;
    if (url.pathname !== "/") {
      requireOwnOrigin(request.headers);
      return url.pathname === "/login" ? await login.enterByForm(exchange) : login.leave(exchange);
    }
    requireMethod(exchange, "GET");
    const secret = url.searchParams.get("secret");
    if (secret !== null) return login.enterByAddress(exchange, secret);
    if ((await login.visitOf(request)) === undefined) return sendLoginPage(exchange, login);
    this.#sendAsset(exchange, "index.html");
  }

  /** Sends a static file. Static files contain no platform data, so they need no login. */
  #sendAsset(exchange: Exchange, name: string): void {
    requireMethod(exchange, "GET");
    const asset = this.#assets.get(name);
    if (asset === undefined) throw new HttpRefusal(404, "page not found");
    exchange.response.writeHead(200, { "content-type": asset.type, "content-encoding": "gzip" });
    exchange.response.end(asset.gzipped);
  }
}

function sendLoginPage({ response }: Exchange, login: Login, refusal?: HttpRefusal): void {
  const { status = 401, headers: more = {} } = refusal ?? {};
  announce(response, { status, headers: more });
  response.writeHead(status, { "content-type": "text/html; charset=utf-8" });
  response.end(loginPage(login.takesTokens, refusal?.message));
}

/** Sets the response headers that a refusal requires. */
function announce(
  response: ServerResponse,
  refusal: Pick<HttpRefusal, "status" | "headers">,
): void {
  if (refusal.status === 401) response.setHeader("www-authenticate", "Bearer");
  for (const [name, value] of Object.entries(refusal.headers)) response.setHeader(name, value);
}
