import type { ServerResponse } from "node:http";
import { gzipSync } from "node:zlib";
import { type Exchange, HttpRefusal, readJson, requireMethod, sendJson } from "./exchange.ts";
import { historyMs, samplePeriodMs } from "./history.ts";
import { FleetPoller } from "./observer.ts";
import type { Action, Platform } from "./platform.ts";
import { worldMap } from "./world-map.ts";

/** How a visitor has logged in; `none` on a dashboard without a login. */
export type LoginKind = "none" | "secret" | "token";

/** A change that a visitor has requested. */
export interface Change {
  readonly login: LoginKind;
  /** Network address of the visitor. */
  readonly from: string;
  /** An action of the page, or a method of the admin API. */
  readonly action: string;
  /** The region, session or node. */
  readonly target: string;
  /** Why the change was refused or failed, or undefined if it succeeded. */
  readonly error: string | undefined;
}

/** The rules that all visits of a dashboard share. */
export interface VisitRules {
  /** Refuses all changes, and runs no consistency checks, because they write. Default: false. */
  readonly isReadOnly?: boolean | undefined;
  /** Called for each change once its outcome is known. */
  readonly onChange?: ((change: Change) => void) | undefined;
}

/** Interval at which the fleet is polled while a page is open. */
const periodMs = 1_000;
/** Delay after the last page closes before the consistency checks stop. */
const restAfterMs = 60_000;
const watchersMax = 64;

/**
 * Serves `/api` and `/v1` to the visitors who share one set of credentials. Visits share nothing,
 * so a visitor never sees data that was fetched with another visitor's credentials.
 */
export class VisitorApi {
  readonly #platform: Platform;
  readonly #login: LoginKind;
  readonly #rules: VisitRules;
  readonly #observer: FleetPoller;
  readonly #watchers = new Set<ServerResponse>();
  #timer: NodeJS.Timeout | undefined;
  #rest: NodeJS.Timeout | undefined;
  #recording: NodeJS.Timeout | undefined;
  #last: string | undefined;

  constructor(platform: Platform, login: LoginKind, rules: VisitRules) {
    this.#platform = platform;
    this.#login = login;
    this.#rules = rules;
    this.#observer = new FleetPoller(platform);
  }

  /** Whether a page is open. */
  get isWatched(): boolean {
    return this.#watchers.size > 0;
  }

  /** Samples the fleet for the charts until the visit ends, even while no page is open. */
  record(): void {
    this.#recording ??= setInterval(() => void this.#observer.look(), samplePeriodMs);
    void this.#observer.look();
  }

  /** @throws {HttpRefusal} for a request that is malformed or not allowed. */
  async answer(exchange: Exchange): Promise<void> {
    const { response, url } = exchange;
    const { pathname: path, searchParams } = url;
    if (path.startsWith("/v1/")) return await this.#call(exchange);
    if (path === "/api/actions") return await this.#act(exchange);
    requireMethod(exchange, "GET");
    if (path === "/api/stream") return this.#stream(response);
    if (path === "/api/effect") return this.#tellEffect(searchParams, response);
    if (path === "/api/offers") {
      await reply(response, this.#offers(searchParams));
      return;
    }
    if (path === "/api/history") return this.#sendHistory(searchParams, response);
    if (path === "/api/map") {
      const regions = (this.#observer.view?.regions ?? []).map(({ name }) => name);
      return sendGzipped(response, worldMap(regions));
    }
    if (path === "/api/view") {
      await this.#look();
      response.writeHead(200, { "content-type": "application/json" });
      return void response.end(this.#last);
    }
    const { questions = {} } = this.#platform;
    const name = path.replace(/^\/api\/ask\//, "");
    const question = Object.hasOwn(questions, name) ? questions[name] : undefined;
    if (question === undefined) throw new HttpRefusal(404, `${path} does not exist`);
    await reply(response, question(searchParams));
  }

  /** Ends the streams of open pages, and releases the platform. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    clearInterval(this.#recording);
    clearTimeout(this.#rest);
    for (const watcher of this.#watchers) watcher.end();
    this.#watchers.clear();
    await this.#observer.rest();
    await this.#platform.close?.();
  }

  #stream(response: ServerResponse): void {
    // The page may have closed during the token check, in which case no "close" event follows.
    if (response.destroyed) return;
    if (this.#watchers.size >= watchersMax) {
      throw new HttpRefusal(503, `${watchersMax} pages are already open; close one`);
    }
    response.writeHead(200, { "content-type": "text/event-stream" });
    this.#watchers.add(response);
    clearTimeout(this.#rest);
    if (this.#isChecked) this.#observer.check();
    response.once("close", () => {
      this.#watchers.delete(response);
      if (this.#watchers.size > 0) return;
      clearInterval(this.#timer);
      this.#timer = undefined;
      this.#rest = setTimeout(() => void this.#observer.rest(), restAfterMs).unref();
    });
    // Unless another page is open, the last message may be hours old.
    if (this.#timer === undefined) this.#last = undefined;
    if (this.#last !== undefined) response.write(`data: ${this.#last}\n\n`);
    this.#timer ??= setInterval(() => void this.#look(), periodMs);
    void this.#look();
  }

  get #isChecked(): boolean {
    return this.#rules.isReadOnly !== true && this.#platform.startChecks !== undefined;
  }

  get #actions(): readonly Action[] {
    return this.#rules.isReadOnly === true ? [] : (this.#platform.actions ?? []);
  }

  async #look(): Promise<void> {
    const { isReadOnly = false } = this.#rules;
    const last = JSON.stringify({
      ...(await this.#observer.look()),
      actions: this.#actions.map(describe),
      login: this.#login,
      isReadOnly,
      isChecked: this.#isChecked,
    });
    if (last === this.#last) return;
    this.#last = last;
    for (const watcher of this.#watchers) {
      // Skip slow clients. They receive a later view instead.
      if (watcher.writableLength === 0) watcher.write(`data: ${last}\n\n`);
    }
  }

  #actionNamed(name: unknown): Action | undefined {
    return this.#platform.actions?.find((action) => action.name === name);
  }

  /** Lists the actions that apply to a region or session now. */
  async #offers(about: URLSearchParams): Promise<object> {
    const { view } = this.#observer;
    if (view === undefined) return { actions: [] };
    const target = about.get("target") ?? "";
    const actions = this.#actions.filter(({ on }) => on === about.get("on"));
    const applies = await Promise.all(
      actions.map(async ({ appliesTo }) => (await appliesTo?.(target, view)) ?? true),
    );
    return { actions: actions.filter((_, index) => applies[index]).map(describe) };
  }

  #sendHistory(about: URLSearchParams, response: ServerResponse): void {
    const spanMs = Number(about.get("spanMs") ?? historyMs);
    if (!(spanMs > 0 && spanMs <= historyMs)) {
      throw new HttpRefusal(400, `spanMs must be a number above 0 and at most ${historyMs}`);
    }
    const store = about.get("store");
    if (store !== null) return sendGzipped(response, this.#observer.chartStore(store, spanMs));
    const region = about.get("region") ?? undefined;
    const node = about.get("node") ?? undefined;
    sendGzipped(response, this.#observer.chart({ region, node }, spanMs));
  }

  /** Responds with a description of an action's effect. */
  #tellEffect(about: URLSearchParams, response: ServerResponse): void {
    const { view } = this.#observer;
    const action = this.#actionNamed(about.get("name"));
    if (action === undefined || view === undefined) {
      throw new HttpRefusal(404, "unknown action, or no node has responded yet");
    }
    sendJson(response, 200, { effect: action.effect(about.get("target") ?? "", view) });
  }

  /** Handles the JSON gateway of the admin API: `/v1/NODE/METHOD`. */
  async #call(exchange: Exchange): Promise<void> {
    const { request, response, url } = exchange;
    const [, , node = "", method = ""] = url.pathname.split("/").map(decodeSegment);
    const { gateway } = this.#platform;
    if (gateway === undefined)
      throw new HttpRefusal(404, "this dashboard does not serve the admin API");
    const changes = gateway.changes(method);
    requireMethod(exchange, ...(changes ? ["POST"] : ["GET", "HEAD", "POST"]));
    const isPost = request.method === "POST";
    if (isPost && request.headers["content-type"]?.startsWith("application/json") !== true) {
      throw new HttpRefusal(415, "send JSON, with content-type: application/json");
    }
    const call = { node, method, request: isPost ? await readJson(request) : {} };
    if (!changes) {
      await reply(response, gateway.call(call));
      return;
    }
    await this.#change(exchange, { action: method, target: node }, () => gateway.call(call));
  }

  async #act(exchange: Exchange): Promise<void> {
    requireMethod(exchange, "POST");
    const { name, target }: { name?: unknown; target?: unknown } = await readJson(exchange.request);
    const action = this.#actionNamed(name);
    if (action === undefined || typeof target !== "string") {
      throw new HttpRefusal(400, "expected the name of an action and its target");
    }
    await this.#change(exchange, { action: action.name, target }, async () => {
      await action.run(target);
      return { done: true };
    });
    void this.#look();
  }

  /** Applies a change and reports it. Every change goes through this method. */
  async #change(
    { request, response }: Exchange,
    what: Pick<Change, "action" | "target">,
    run: () => Promise<object>,
  ): Promise<void> {
    const change = { ...what, login: this.#login, from: request.socket.remoteAddress ?? "" };
    if (this.#rules.isReadOnly === true) {
      const error = "the dashboard is read-only";
      this.#rules.onChange?.({ ...change, error });
      throw new HttpRefusal(403, error);
    }
    const error = await reply(response, run());
    this.#rules.onChange?.({ ...change, error });
  }
}

function describe({ name, on, label, isDestructive = false }: Action): object {
  return { name, on, label, isDestructive };
}

function sendGzipped(response: ServerResponse, value: object): void {
  response.writeHead(200, { "content-type": "application/json", "content-encoding": "gzip" });
  response.end(gzipSync(JSON.stringify(value)));
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new HttpRefusal(400, `"${segment}" has a malformed percent-encoding`);
  }
}

/** Sends the result as JSON, or the error with status 409. Resolves with the error's message. */
async function reply(
  response: ServerResponse,
  answer: Promise<object>,
): Promise<string | undefined> {
  try {
    sendJson(response, 200, await answer);
    return undefined;
  } catch (error) {
    const { message, code } = error as { readonly message: string; readonly code?: string };
    sendJson(response, 409, { error: message, ...(code === undefined ? {} : { code }) });
    return message;
  }
}
