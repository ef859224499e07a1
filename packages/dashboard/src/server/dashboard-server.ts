import { randomBytes, timingSafeEqual } from "node:crypto";
import { gzipSync } from "node:zlib";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { Assets } from "./assets.ts";
import { Observer, type ObserverOptions } from "./observer.ts";
import type { View } from "./view.ts";
import { worldMap } from "./world-map.ts";

/** An operator action. The page shows its effect and asks for confirmation first. */
export interface Action {
  readonly name: string;
  /** The kind of target. */
  readonly on: "region" | "session";
  /** Button label. `{target}` is replaced by the region or session. */
  readonly label: string;
  /** Describes the effect for the confirmation prompt. */
  readonly effect: (target: string, view: View) => string;
  readonly run: (target: string) => Promise<unknown>;
}

/** A JSON request to one node's admin API. */
export interface JsonCall {
  readonly node: string;
  readonly method: string;
  readonly request: object;
}

/** Options for `serveDashboard`. */
export interface DashboardOptions extends ObserverOptions {
  readonly host: string;
  readonly port: number;
  readonly actions?: readonly Action[];
  /** Handlers for the queries of the detail pages, by name. */
  readonly questions?: Readonly<Record<string, (about: URLSearchParams) => Promise<object>>>;
  /** Handles requests to the JSON gateway of the admin API. */
  readonly call?: (call: JsonCall) => Promise<object>;
}

/** A running dashboard server. */
export interface Dashboard {
  readonly url: string;
  close(): Promise<void>;
}

/** Interval at which the fleet is polled while a page is open. */
const periodMs = 1_000;
/** Consistency checks stop this long after the last page closes. */
const restAfterMs = 60_000;
const watchersMax = 64;
const bodyBytesMax = 64 * 1024;

/** Content security policy: no external resources. The import map needs inline scripts. */
const policy = [
  "default-src 'self'",
  "img-src 'self' data:",
  "script-src 'self' 'unsafe-inline'",
  "style-src 'self' 'unsafe-inline'",
].join("; ");

/** Serves a platform's dashboard. The fleet is polled only while a page is open. */
export async function serveDashboard(options: DashboardOptions): Promise<Dashboard> {
  const pages = new DashboardPages(options);
  const server = createServer((request, response) => {
    pages.answer(request, response).catch((error: unknown) => {
      if (!response.headersSent) tell(response, 500, { error: (error as Error).message });
      else response.end();
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(options.port, options.host, resolve);
  });
  const { port } = server.address() as AddressInfo;
  const host = options.host.includes(":") ? `[${options.host}]` : options.host;
  return {
    url: `http://${host}:${port}/`,
    async close() {
      const closed = new Promise<void>((resolve) => void server.close(() => resolve()));
      await pages.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

class DashboardPages {
  readonly #options: DashboardOptions;
  readonly #assets = new Assets();
  readonly #observer: Observer;
  readonly #watchers = new Set<ServerResponse>();
  /** CSRF token, sent to the page and required for actions. */
  readonly #token = randomBytes(16).toString("hex");
  #timer: NodeJS.Timeout | undefined;
  #rest: NodeJS.Timeout | undefined;
  #last: string | undefined;

  constructor(options: DashboardOptions) {
    this.#options = options;
    this.#observer = new Observer(options);
  }

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname: path, searchParams } = new URL(request.url ?? "/", "http://page");
    if (!this.#isForUs(request)) return tell(response, 403, { error: "unknown host name" });
    if (path.startsWith("/v1/")) return await this.#call(path, request, response);
    if (path === "/api/actions" && request.method === "POST") return this.#act(request, response);
    if (request.method !== "GET")
      return tell(response, 405, { error: "only GET is answered here" });
    if (path.startsWith("/api/")) return await this.#answerPage(path, searchParams, response);
    const asset = this.#assets.get(path === "/" ? "index.html" : path.replace(/^\/assets\//, ""));
    if (asset === undefined) return tell(response, 404, { error: "there is no such page" });
    response.writeHead(200, {
      "content-type": asset.type,
      "content-encoding": "gzip",
      "cache-control": "no-cache",
      "x-content-type-options": "nosniff",
      "content-security-policy": policy,
    });
    response.end(asset.gzipped);
  }

  /** Handles the page's API requests. */
  async #answerPage(
    path: string,
    searchParams: URLSearchParams,
    response: ServerResponse,
  ): Promise<void> {
    if (path === "/api/stream") return this.#stream(response);
    if (path === "/api/effect") return this.#tellEffect(searchParams, response);
    if (path === "/api/map") {
      const regions = (this.#observer.view?.regions ?? []).map(({ name }) => name);
      return sendPacked(response, worldMap(regions));
    }
    if (path === "/api/view") {
      await this.#look();
      return send(response, "application/json", this.#last ?? "{}");
    }
    const question = this.#options.questions?.[path.replace(/^\/api\/ask\//, "")];
    if (question !== undefined) return await reply(response, question(searchParams));
    return tell(response, 404, { error: "there is no such answer" });
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    clearTimeout(this.#rest);
    for (const watcher of this.#watchers) watcher.end();
    await this.#observer.rest();
  }

  /** Checks the Host header to prevent DNS rebinding. */
  #isForUs({ headers }: IncomingMessage): boolean {
    const name = (headers.host ?? "").replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
    if (/^[\d.]+$|^[0-9a-f:]+$|^localhost$/.test(name)) return true;
    return name === this.#options.host;
  }

  #stream(response: ServerResponse): void {
    if (this.#watchers.size >= watchersMax) {
      return tell(response, 503, { error: `${watchersMax} pages are open already` });
    }
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
    this.#watchers.add(response);
    clearTimeout(this.#rest);
    this.#observer.check();
    response.once("close", () => {
      this.#watchers.delete(response);
      if (this.#watchers.size > 0) return;
      clearInterval(this.#timer);
      this.#timer = undefined;
      this.#rest = setTimeout(() => void this.#observer.rest(), restAfterMs).unref();
    });
    if (this.#last !== undefined) response.write(`data: ${this.#last}\n\n`);
    this.#timer ??= setInterval(() => void this.#look(), periodMs);
    void this.#look();
  }

  async #look(): Promise<void> {
    const actions = (this.#options.actions ?? []).map(({ name, on, label }) => {
      return { name, on, label };
    });
    const last = JSON.stringify({ ...(await this.#observer.look()), actions, token: this.#token });
    if (last === this.#last) return;
    this.#last = last;
    for (const watcher of this.#watchers) {
      // Skip slow clients; they get a later view instead.
      if (watcher.writableLength === 0) watcher.write(`data: ${last}\n\n`);
    }
  }

  /** Responds with a description of an action's effect. */
  #tellEffect(about: URLSearchParams, response: ServerResponse): void {
    const { view } = this.#observer;
    const action = this.#options.actions?.find(({ name }) => name === about.get("name"));
    if (action === undefined || view === undefined) {
      return tell(response, 404, { error: "there is no such action now" });
    }
    tell(response, 200, { effect: action.effect(about.get("target") ?? "", view) });
  }

  /** Handles the JSON gateway of the admin API: `/v1/NODE/METHOD`. */
  async #call(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [, , node = "", method = ""] = path.split("/").map(decodeURIComponent);
    const { call } = this.#options;
    if (call === undefined) return tell(response, 404, { error: "there is no admin API here" });
    const isPost = request.method === "POST";
    // A cross-origin request with this content type needs a CORS preflight, which fails.
    if (isPost && request.headers["content-type"]?.startsWith("application/json") !== true) {
      return tell(response, 415, { error: "send JSON, with content-type: application/json" });
    }
    const body = isPost ? await bodyOf(request) : "{}";
    if (body === undefined) return tell(response, 413, { error: "too much" });
    const asked = parsed(body === "" ? "{}" : body);
    if (asked === undefined) return tell(response, 400, { error: "expected a JSON object" });
    await reply(response, call({ node, method, request: asked }));
  }

  async #act(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const given = Buffer.from(String(request.headers["x-meridian-token"] ?? ""));
    const token = Buffer.from(this.#token);
    if (given.length !== token.length || !timingSafeEqual(given, token)) {
      return tell(response, 403, { error: "reload the page and try again" });
    }
    const body = await bodyOf(request);
    if (body === undefined) return tell(response, 413, { error: "too much" });
    const { name, target } = (parsed(body) ?? {}) as {
      readonly name?: string;
      readonly target?: string;
    };
    const action = this.#options.actions?.find((each) => each.name === name);
    if (action === undefined || target === undefined) {
      return tell(response, 400, { error: "expected the name of an action and its target" });
    }
    try {
      await action.run(target);
      tell(response, 200, { done: true });
    } catch (error) {
      tell(response, 409, { error: (error as Error).message });
    }
    void this.#look();
  }
}

/** The body of a request; undefined when it is too large. */
async function bodyOf(request: IncomingMessage): Promise<string | undefined> {
  let body = "";
  for await (const part of request) {
    body += String(part);
    if (body.length > bodyBytesMax) return undefined;
  }
  return body;
}

function parsed(body: string): object | undefined {
  try {
    const value: unknown = JSON.parse(body);
    return typeof value === "object" && value !== null && !Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Sends the result as JSON, or the error with status 409. */
async function reply(response: ServerResponse, answer: Promise<object>): Promise<void> {
  try {
    tell(response, 200, await answer);
  } catch (error) {
    const { message, code } = error as { readonly message: string; readonly code?: string };
    tell(response, 409, { error: message, ...(code === undefined ? {} : { code }) });
  }
}

function sendPacked(response: ServerResponse, value: object): void {
  response.writeHead(200, { "content-type": "application/json", "content-encoding": "gzip" });
  response.end(gzipSync(JSON.stringify(value)));
}

function send(response: ServerResponse, type: string, text: string): void {
  response.writeHead(200, { "content-type": type, "cache-control": "no-store" });
  response.end(text);
}

function tell(response: ServerResponse, status: number, value: object): void {
  response.writeHead(status, { "content-type": "application/json", "cache-control": "no-store" });
  response.end(JSON.stringify(value));
}
