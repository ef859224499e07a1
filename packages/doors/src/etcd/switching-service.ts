import { isMoved } from "./protocol/status.ts";
import { type TurnHandlers, withTurns } from "./recipes/turns.ts";
import type { Caller, Handlers, StreamHandler, UnaryHandler } from "./server/call.ts";
import type { PortBounds } from "./server/client-connection.ts";
import type { Pages } from "./server/gateway.ts";
import { type Connection, Protocols } from "./server/protocols.ts";

/** What serves a store's calls: the door's own node, or its tunnels to another cluster. */
export interface StoreService {
  readonly handlers: Handlers;
  readonly pages: Pages;
  /** Begins to count the use of a connection. */
  track(connection: Connection): void;
}

/**
 * Keeps a door's connections while its store moves to or from the door's cluster. A call that the
 * old home has turned back goes to the new one. A stream ends, and its client opens it again.
 */
export class SwitchingService {
  readonly handlers: TurnHandlers;
  readonly #protocols: Protocols;
  readonly #connections = new Set<Connection>();
  readonly #closed = new AbortController();
  #service: StoreService;

  constructor(service: StoreService, bounds: PortBounds) {
    this.#service = service;
    const unary = new Map<string, UnaryHandler>();
    const streams = new Map<string, StreamHandler>();
    for (const path of service.handlers.unary.keys())
      unary.set(path, (request, caller) => this.#call(path, request, caller));
    for (const path of service.handlers.streams.keys())
      streams.set(path, (call) => this.#service.handlers.streams.get(path)?.(call));
    const pages = Object.entries(service.pages).map(([path, first]) => {
      return [
        path,
        (query: URLSearchParams) => (this.#service.pages[path] ?? first)(query),
      ] as const;
    });
    this.handlers = withTurns({ unary, streams }, bounds.clock, this.#closed.signal);
    this.#protocols = new Protocols(this.handlers, Object.fromEntries(pages), bounds);
  }

  switchTo(service: StoreService): void {
    this.#service = service;
    for (const connection of this.#connections) service.track(connection);
  }

  adopt(connection: Connection): void {
    if (connection.stream.destroyed) return;
    this.#connections.add(connection);
    connection.stream.once("close", () => this.#connections.delete(connection));
    this.#service.track(connection);
    this.#protocols.adopt(connection);
  }

  close(): void {
    this.#closed.abort();
    this.#protocols.close();
  }

  #call(path: string, request: never, caller: Caller): unknown {
    const service = this.#service;
    const answer = service.handlers.unary.get(path)?.(request, caller);
    if (!(answer instanceof Promise)) return answer;
    return answer.catch((error: unknown) => {
      if (!isMoved(error) || this.#service === service || caller.isGone()) throw error;
      return this.#call(path, request, caller);
    });
  }
}
