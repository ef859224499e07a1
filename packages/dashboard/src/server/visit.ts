import type { ServerResponse } from "node:http";
import { gzipSync } from "node:zlib";
import { RESPONSE_ALREADY_SENT } from "@hono/node-server/utils/response";
import { type Exchange, HttpRefusal, readJson, requireMethod } from "./exchange.ts";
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

  /** Responds with the fleet's present state. */
  async sendView(exchange: Exchange): Promise<Response> {
    await this.#look();
    return exchange.body(this.#last ?? "", 200, { "content-type": "application/json" });
  }

  /** Responds with the map of the world and the regions' places on it. */
  sendMap(exchange: Exchange): Response {
    const regions = (this.#observer.view?.regions ?? []).map(({ name }) => name);
    return sendGzipped(exchange, worldMap(regions));
  }

  /** Answers one of the platform's questions: `/api/ask/NAME`. */
  async ask(exchange: Exchange): Promise<Response> {
    const { path, url } = exchange.req;
    const { questions = {} } = this.#platform;
    const name = path.replace(/^\/api\/ask\//, "");
    const question = Object.hasOwn(questions, name) ? questions[name] : undefined;
    if (question === undefined) throw new HttpRefusal(404, `${path} does not exist`);
    return await reply(exchange, question(new URL(url).searchParams));
  }

  /** Ends the streams of open pages. */
  endStreams(): void {
    for (const watcher of this.#watchers) watcher.end();
    this.#watchers.clear();
  }

  /** Ends the streams of open pages, and releases the platform. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    clearInterval(this.#recording);
    clearTimeout(this.#rest);
    this.endStreams();
    await this.#observer.rest();
    await this.#platform.close?.();
  }

  /** Streams the views. It writes to Node's response, which shows whether a page keeps up. */
  stream({ env: { outgoing: response } }: Exchange): Response {
    // The page may have closed during the token check, in which case no "close" event follows.
    if (response.destroyed) return RESPONSE_ALREADY_SENT;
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
      clearTimeout(this.#rest);
      this.#rest = setTimeout(() => void this.#observer.rest(), restAfterMs).unref();
    });
    // Unless another page is open, the last message may be hours old.
    if (this.#timer === undefined) this.#last = undefined;
    if (this.#last !== undefined) response.write(`data: ${this.#last}\n\n`);
    this.#timer ??= setInterval(() => void this.#look(), periodMs);
    void this.#look();
    return RESPONSE_ALREADY_SENT;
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
  sendOffers(exchange: Exchange): Promise<Response> {
    return reply(exchange, this.#offers(exchange));
  }

  async #offers({ req }: Exchange): Promise<object> {
    const { view } = this.#observer;
    if (view === undefined) return { actions: [] };
    const target = req.query("target") ?? "";
    const actions = this.#actions.filter(({ on }) => on === req.query("on"));
    const applies = await Promise.all(
      actions.map(async ({ appliesTo }) => (await appliesTo?.(target, view)) ?? true),
    );
    return { actions: actions.filter((_, index) => applies[index]).map(describe) };
  }

  /** Responds with the charts of a store, a region, a node or the fleet. */
  sendHistory(exchange: Exchange): Response {
    const { req } = exchange;
    const spanMs = Number(req.query("spanMs") ?? historyMs);
    if (!(spanMs > 0 && spanMs <= historyMs)) {
      throw new HttpRefusal(400, `spanMs must be a number above 0 and at most ${historyMs}`);
    }
    const store = req.query("store");
    if (store !== undefined) return sendGzipped(exchange, this.#observer.chartStore(store, spanMs));
    const region = req.query("region");
    const node = req.query("node");
    return sendGzipped(exchange, this.#observer.chart({ region, node }, spanMs));
  }

  /** Responds with a description of an action's effect. */
  tellEffect(exchange: Exchange): Response {
    const { req } = exchange;
    const { view } = this.#observer;
    const action = this.#actionNamed(req.query("name"));
    if (action === undefined || view === undefined) {
      throw new HttpRefusal(404, "unknown action, or no node has responded yet");
    }
    return exchange.json({ effect: action.effect(req.query("target") ?? "", view) });
  }

  /** Handles the JSON gateway of the admin API: `/v1/NODE/METHOD`. */
  async call(exchange: Exchange): Promise<Response> {
    const { req } = exchange;
    const [, , node = "", method = ""] = new URL(req.url).pathname.split("/").map(decodeSegment);
    const { gateway } = this.#platform;
    if (gateway === undefined)
      throw new HttpRefusal(404, "this dashboard does not serve the admin API");
    const changes = gateway.changes(method);
    requireMethod(exchange, ...(changes ? ["POST"] : ["GET", "HEAD", "POST"]));
    const isPost = req.method === "POST";
    if (isPost && req.header("content-type")?.startsWith("application/json") !== true) {
      throw new HttpRefusal(415, "send JSON, with content-type: application/json");
    }
    const call = { node, method, request: isPost ? await readJson(exchange) : {} };
    if (!changes) return await reply(exchange, gateway.call(call));
    return await this.#change(exchange, { action: method, target: node }, () => gateway.call(call));
  }

  /** Runs an action of the page. */
  async act(exchange: Exchange): Promise<Response> {
    const { name, target }: { name?: unknown; target?: unknown } = await readJson(exchange);
    const action = this.#actionNamed(name);
    if (action === undefined || typeof target !== "string") {
      throw new HttpRefusal(400, "expected the name of an action and its target");
    }
    const response = await this.#change(exchange, { action: action.name, target }, async () => {
      await action.run(target);
      return { done: true };
    });
    void this.#look();
    return response;
  }

  /** Applies a change and reports it. Every change goes through this method. */
  async #change(
    exchange: Exchange,
    what: Pick<Change, "action" | "target">,
    run: () => Promise<object>,
  ): Promise<Response> {
    const from = exchange.env.incoming.socket.remoteAddress ?? "";
    const change = { ...what, login: this.#login, from };
    if (this.#rules.isReadOnly === true) {
      const error = "the dashboard is read-only";
      this.#rules.onChange?.({ ...change, error });
      throw new HttpRefusal(403, error);
    }
    return await reply(exchange, run(), (error) => this.#rules.onChange?.({ ...change, error }));
  }
}

function describe({ name, on, label, isDestructive = false }: Action): object {
  return { name, on, label, isDestructive };
}

function sendGzipped(exchange: Exchange, value: object): Response {
  const headers = { "content-type": "application/json", "content-encoding": "gzip" };
  return exchange.body(gzipSync(JSON.stringify(value)), 200, headers);
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new HttpRefusal(400, `"${segment}" has a malformed percent-encoding`);
  }
}

/** Sends the result as JSON, or the error with status 409. `onOutcome` gets the error's message. */
async function reply(
  exchange: Exchange,
  answer: Promise<object>,
  onOutcome?: (error: string | undefined) => void,
): Promise<Response> {
  let result: object;
  try {
    result = await answer;
  } catch (error) {
    const { message, code } = error as { readonly message: string; readonly code?: string };
    onOutcome?.(message);
    return exchange.json({ error: message, code }, 409);
  }
  onOutcome?.(undefined);
  return exchange.json(result);
}
