import { type Clock, every } from "@meridian/serving";
import { type Flow, type Holding, largeMessageBytes } from "@meridian/transport";
import { encode } from "../protocol/encode.ts";
import { bigintOf, bitsOf, numberOf } from "../protocol/integers.ts";
import { bytesOf, keyOf } from "../protocol/key-bytes.ts";
import type {
  Header,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from "../protocol/messages.ts";
import type { Method } from "../protocol/protocol.ts";
import { refusal } from "../protocol/status.ts";
import { EndedWatches } from "../watch/ended-watches.ts";
import type { TunnelShare } from "./call-tunnel.ts";
import { HomeNumbers } from "./home-numbers.ts";
import type { Lane } from "./owner-tunnels.ts";
import type { Resumption, StreamEnds } from "./resumption.ts";
import { SharedMessage } from "./shared-message.ts";

/** One watch of a client. */
interface Watch {
  readonly stream: ResumedWatches;
  /** The id that the client knows, and the one that members know, which is unique at the door. */
  readonly id: bigint;
  readonly number: number;
  /** The encoded request. Its bytes would keep a socket's buffer alive. */
  readonly request: string;
  /** The first revision whose events the client lacks; 0 until the watch has begun. */
  next: number;
  isCreated: boolean;
  isCancelled: boolean;
}

/** The heap that a watch takes apart from its request. */
const watchBytes = 400;
/** Interval at which quiet watches learn their revision, so that they can resume after it. */
const refreshMs = 30_000;

/** The watches of all streams of a door. A member sends one response for all that it concerns. */
export class SharedWatches implements TunnelShare {
  revision = 0;
  readonly homes: HomeNumbers = new HomeNumbers();
  readonly byNumber: Map<number, Watch> = new Map();
  lastNumber = 0;

  onShared(tunnel: object, parts: readonly Buffer[], numbers: Iterable<number>): void {
    const body = Buffer.concat(parts);
    const all = [...numbers];
    const isShared = all.length > 1 && body.length >= largeMessageBytes;
    const shared = isShared ? new SharedMessage(body.length) : undefined;
    let response: WatchResponse | undefined;
    for (const number of all) {
      const watch = this.byNumber.get(number);
      if (watch === undefined) continue;
      response ??= watch.stream.decode(body);
      watch.stream.onShared(tunnel, watch, response, body, shared);
    }
  }
}

/** A client's watch stream. Another member resumes each watch after its last revision. */
export class ResumedWatches implements Resumption {
  readonly lane: Lane = "watches";
  readonly #method: Method;
  readonly #shared: SharedWatches;
  /** The watches that a member has created, or is asked to. */
  readonly #all = new Set<Watch>();
  readonly #byId = new Map<bigint, Watch>();
  /** The watches whose creation the present member has yet to answer, in order. */
  #creating = new Set<Watch>();
  readonly #ended: EndedWatches;
  readonly #holding: Holding;
  readonly #stopRefresh: () => void;
  readonly #asking = { door: false, client: false };
  #ends: StreamEnds | undefined;
  #header: Header | undefined;
  /** The revision of the last progress of the whole stream; 0 if a watch is newer. */
  #progress = 0;
  #lastId = -1n;
  #isInFragment = false;

  constructor(method: Method, shared: SharedWatches, clock: Clock, flow: Flow) {
    this.#holding = flow.hold("watches", () => this.#ends?.end(refusal("tooManyRequests")));
    this.#ended = new EndedWatches(this.#holding);
    this.#method = method;
    this.#shared = shared;
    this.#stopRefresh = every(clock, refreshMs, () => this.#askProgress("door"));
  }

  /** Number of open watches. */
  get size(): number {
    return this.#all.size;
  }

  attach(ends: StreamEnds): void {
    this.#ends = ends;
  }

  onRequest({ create_request: create, cancel_request: cancel, ...rest }: WatchRequest): void {
    if (create) this.#create(create);
    else if (cancel) this.#cancel(bigintOf(cancel.watch_id));
    else if (rest.progress_request) this.#askProgress("client");
  }

  /** Handles a response that names no watch: a refusal to create one, or the stream's progress. */
  onResponse(parts: readonly Buffer[]): void {
    const { created, header } = this.decode(Buffer.concat(parts));
    if (created === true) return this.#onRefused(parts);
    // A client may ask for progress much more often than the revision rises.
    if (numberOf(header.revision) !== this.#progress)
      for (const watch of this.#all) if (watch.isCreated) advance(watch, header.revision);
    this.#progress = numberOf(header.revision);
    if (this.#asking.client) this.#ends?.toClient(parts);
    // The answer to the door's request may be older than the client's request.
    this.#asking.client &&= this.#asking.door;
    this.#asking.door = false;
  }

  /** Handles a response for one watch. `body` lacks only the watch's id. */
  onShared(
    tunnel: object,
    watch: Watch,
    response: WatchResponse,
    body: Buffer,
    shared?: SharedMessage,
  ): void {
    if (this.#ends?.isOn(tunnel) !== true) return;
    const { header, created, canceled, fragment = false, events = [] } = response;
    const isRepeated = created === true && watch.isCreated;
    this.#header = header;
    if (created === true) {
      this.#creating.delete(watch);
      watch.isCreated = true;
      this.#progress = 0;
      watch.next ||= numberOf(header.revision) + 1;
    } else if (canceled === true) this.#onEnded(watch);
    else if (!fragment) advance(watch, events.at(-1)?.kv.mod_revision ?? header.revision);
    this.#isInFragment = fragment;
    if (!isRepeated) this.#ends.toClient([body, this.#encode({ watch_id: bitsOf(watch.id) })]);
    this.#ends.received(body.byteLength, shared);
  }

  decode(body: Buffer): WatchResponse {
    return this.#method.response.decode(body) as unknown as WatchResponse;
  }

  replay(): readonly Uint8Array[] | undefined {
    if (this.#isInFragment) return undefined;
    const all = [...this.#all];
    this.#creating = new Set(all);
    this.#asking.door = false;
    // A twin was requested before the cancellation of its number.
    const last = new Map(all.map((watch) => [watch.number, watch]));
    const cancelled = new Set(all.filter((it) => it.isCancelled).map(({ number }) => number));
    const requests: WatchRequest[] = all.flatMap((watch) => {
      const isEnded = cancelled.has(watch.number) && last.get(watch.number) === watch;
      const asked = this.#method.request.decode(bytesOf(watch.request)) as WatchRequest;
      const creation = creationOf(watch, asked.create_request as WatchCreateRequest);
      return isEnded ? [creation, cancellationOf(watch)] : [creation];
    });
    if (this.#asking.client) requests.push({ progress_request: {} });
    return requests.map((request) => encode(this.#method.request, request));
  }

  close(): void {
    this.#stopRefresh();
    this.#holding.release();
    for (const { number } of this.#all) this.#shared.byNumber.delete(number);
    for (const known of [this.#all, this.#creating, this.#byId, this.#ended]) known.clear();
  }

  #create(given: WatchCreateRequest): void {
    // A client may repeat a filter a million times, and only two exist.
    const asked = { ...given, filters: [0, 1].filter((it) => given.filters?.includes(it)) };
    const request = keyOf(encode(this.#method.request, { create_request: asked }));
    let id = bigintOf(asked.watch_id);
    if (id === 0n) {
      do this.#lastId += 1n;
      while (this.#byId.has(this.#lastId));
      id = this.#lastId;
    }
    // A second watch with the same id gets the same number, and so the member's refusal.
    const twin = this.#byId.get(id);
    const number = twin?.number ?? (this.#shared.lastNumber += 1);
    const next = numberOf(asked.start_revision);
    const watch = { stream: this, id, number, request, next, isCreated: false, isCancelled: false };
    if (!this.#holding.take(watchBytes + request.length)) return this.#refuse();
    this.#all.add(watch);
    this.#creating.add(watch);
    if (twin === undefined) this.#name(watch);
    this.#send(creationOf(watch, asked));
  }

  /** A client matches refusals to requests by their order, so one cannot pass another's answer. */
  #refuse(): void {
    const error = refusal("tooManyRequests");
    if (this.#creating.size > 0 || this.#isInFragment) throw error;
    const { revision } = this.#shared;
    const refused = { created: true, canceled: true, cancel_reason: error.message };
    const answer = { header: this.#header ?? { revision }, watch_id: bitsOf(-1n), ...refused };
    this.#ends?.toClient([this.#encode(answer)]);
  }

  #name(watch: Watch): void {
    this.#ended.delete(watch.id);
    this.#byId.set(watch.id, watch);
    this.#shared.byNumber.set(watch.number, watch);
  }

  #cancel(id: bigint): void {
    const watch = this.#byId.get(id);
    if (watch !== undefined) {
      watch.isCancelled = true;
      this.#byId.delete(id);
      this.#send(cancellationOf(watch));
    } else if (this.#ended.delete(id)) {
      const answer = { header: this.#header, watch_id: bitsOf(id), canceled: true };
      this.#ends?.toClient([this.#encode(answer)]);
    }
  }

  #askProgress(asker: "door" | "client"): void {
    if (this.#all.size === 0) return;
    this.#asking[asker] = true;
    this.#send({ progress_request: {} });
  }

  #onRefused(parts: readonly Buffer[]): void {
    const [watch] = this.#creating;
    if (watch === undefined) return;
    // The client opens the stream again, with a new token if it needs one.
    if (watch.isCreated) return this.#ends?.end(refusal("leaderChanged"));
    this.#drop(watch);
    this.#ends?.toClient(parts);
  }

  #onEnded(watch: Watch): void {
    this.#drop(watch);
    if (!watch.isCancelled) this.#ended.add(watch.id);
  }

  /** Forgets a watch. A twin that waits for its answer takes its place. */
  #drop(watch: Watch): void {
    if (this.#all.delete(watch)) this.#holding.give(watchBytes + watch.request.length);
    this.#creating.delete(watch);
    if (this.#shared.byNumber.get(watch.number) !== watch) return;
    this.#shared.byNumber.delete(watch.number);
    if (this.#byId.get(watch.id) === watch) this.#byId.delete(watch.id);
    const [next] = this.#creating;
    if (next?.number === watch.number) this.#name(next);
  }

  #send(request: WatchRequest): void {
    this.#ends?.toMember(encode(this.#method.request, request));
  }

  #encode(response: object): Buffer {
    return Buffer.from(encode(this.#method.response, response));
  }
}

function advance(watch: Watch, revision: number | undefined): void {
  watch.next = Math.max(watch.next, numberOf(revision) + 1);
}

function creationOf({ number, next }: Watch, request: WatchCreateRequest): WatchRequest {
  return { create_request: { ...request, watch_id: number, start_revision: next } };
}

function cancellationOf({ number }: Watch): WatchRequest {
  return { cancel_request: { watch_id: number } };
}
