import { type IResponse, type IWatchEvents, MeridianError } from "@meridian/wire";
import type { NodeStream } from "../connection/node-stream.ts";
import { type DraftRequest, unwatchRequest } from "../operations/request.ts";

/**
 * A watch, as seen by its pipeline. The watch resumes on every new stream from the position that it
 * has reached.
 */
export interface Subscription {
  /** The request that starts the watch on a stream. */
  draft(stream: NodeStream): DraftRequest;
  /** Called when the watch has started. Changes after the response's positions will be reported. */
  onStarted(stream: NodeStream, response: IResponse): void;
  onEvents(stream: NodeStream, events: IWatchEvents): void;
  /** Called when the server refuses or ends the watch, which is then no longer subscribed. */
  onRefused(error: MeridianError): void;
  /** Called when no node that could serve the watch is reachable. */
  onUnreachable(error: MeridianError): void;
}

/** The watches of one pipeline. */
export class Subscriptions {
  readonly #ids = new Map<Subscription, number>();
  readonly #byId = new Map<number, Subscription>();
  /** The stream on which the watches were started, which may still be opening. */
  #stream: NodeStream | undefined;

  get size(): number {
    return this.#ids.size;
  }

  /** Whether a watch has yet to be sent. */
  get hasWaiting(): boolean {
    return this.#ids.size > this.#byId.size;
  }

  /** Adds a watch and starts it, if there is a stream. */
  add(subscription: Subscription, stream: NodeStream | undefined): void {
    this.#ids.set(subscription, 0);
    if (stream !== undefined) this.#start(subscription, stream);
  }

  /** Ends a watch. */
  remove(subscription: Subscription): void {
    const stream = this.#stream;
    const id = this.#ids.get(subscription) ?? 0;
    this.#ids.delete(subscription);
    if (!this.#byId.delete(id) || stream === undefined) return;
    const request = unwatchRequest(id);
    request.id = stream.nextId();
    stream.send(request);
  }

  /** Starts all watches on a new stream. */
  startAll(stream: NodeStream): void {
    for (const [subscription, id] of this.#ids) if (id === 0) this.#start(subscription, stream);
  }

  /** Records that the stream has ended. */
  lost(): void {
    this.#stream = undefined;
    this.#byId.clear();
    for (const subscription of this.#ids.keys()) this.#ids.set(subscription, 0);
  }

  /** Passes a response to its watch. */
  onResponse(stream: NodeStream, response: IResponse): void {
    const subscription = this.#byId.get(response.id);
    if (subscription === undefined) return;
    if (response.error === undefined) subscription.onStarted(stream, response);
    else this.#refuse(subscription, response.id, MeridianError.fromWire(response.error));
  }

  /** Passes events to their watch. */
  onEvents(stream: NodeStream, events: IWatchEvents): void {
    const subscription = this.#byId.get(events.watch);
    if (subscription === undefined) return;
    subscription.onEvents(stream, events);
    if (events.error === undefined) return;
    this.#refuse(subscription, events.watch, MeridianError.fromWire(events.error));
  }

  /** Notifies the watches that no node that could serve them is reachable. */
  unreachable(error: MeridianError): void {
    for (const subscription of this.#ids.keys()) subscription.onUnreachable(error);
  }

  /** Ends all watches, because every node would refuse their stream. */
  refuseAll(error: MeridianError): void {
    for (const [subscription, id] of this.#ids) this.#refuse(subscription, id, error);
  }

  #start(subscription: Subscription, stream: NodeStream): void {
    this.#stream = stream;
    const request = subscription.draft(stream);
    request.id = stream.nextId();
    this.#ids.set(subscription, request.id);
    this.#byId.set(request.id, subscription);
    stream.send(request);
  }

  #refuse(subscription: Subscription, id: number, error: MeridianError): void {
    this.#byId.delete(id);
    this.#ids.delete(subscription);
    subscription.onRefused(error);
  }
}
