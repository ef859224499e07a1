import { setMaxListeners } from "node:events";
import { largeAnswerBytes, largeMessageBytes, silentMs } from "@meridian/transport";
import { type Encodable, type IRelayedCaller, MeridianError } from "@meridian/wire";
import type { Clock, Settlement } from "@meridian/serving";
import { admissionOf } from "../../store-admission.ts";
import { serverVersion } from "../cluster/version.ts";
import type { MirrorMember } from "../mirror/mirror-member.ts";
import { isForMirror } from "../mirror/mirror-reads.ts";
import { encode } from "../protocol/encode.ts";
import { loadMemberMethods, type Method } from "../protocol/protocol.ts";
import { ruleOf } from "../protocol/rules.ts";
import { EtcdError, meridianCodeOf, refusal } from "../protocol/status.ts";
import { type TurnHandlers, withTurns } from "../recipes/turns.ts";
import {
  type Caller,
  Encoded,
  lengthOf,
  memoryOf,
  type StreamHandler,
  type UnaryHandler,
} from "../server/call.ts";
import type { PortBounds } from "../server/client-connection.ts";
import type { Page, PageAnswer, Pages } from "../server/gateway.ts";
import { type Connection, Protocols } from "../server/protocols.ts";
import type { ClientUse, EtcdNode } from "../service.ts";
import type { TunnelShare } from "./call-tunnel.ts";
import { ForwardedStream } from "./forwarded-stream.ts";
import { type Delivery, OwnerTunnels, type OwnerOptions } from "./owner-tunnels.ts";
import { refusedPages } from "./refused-pages.ts";
import { Renewals, Single } from "./resumption.ts";
import { ResumedWatches, SharedWatches } from "./resumed-watches.ts";
import { zoneRoots } from "../moved/foreign-zones.ts";

/** Options for a door whose store belongs to a group. */
export type ForwardingOptions = OwnerOptions &
  Pick<EtcdNode, "pipeline"> & {
    /** Lets the region's mirror serve what it can. */
    readonly mirror?: (share: TunnelShare) => MirrorMember;
  };

const pageMs = 3_000;
const statusPath = "/etcdserverpb.Maintenance/Status";

/**
 * Ends etcd's protocol at the door's node, and has the group that owns the store serve each call.
 * A client keeps its connection and its streams when a member of that group is lost.
 */
export class ForwardingService {
  readonly handlers: TurnHandlers;
  readonly pages: Pages;
  readonly #tunnels: OwnerTunnels;
  readonly #options: ForwardingOptions;
  #mirror: MirrorMember | undefined;
  readonly #settlement: Settlement;
  readonly #bounds: PortBounds;
  readonly #clock: Clock;
  #protocols: Protocols | undefined;
  readonly #closed = new AbortController();
  readonly #watches = new SharedWatches();
  readonly #uses = new Map<string, { requests: number; readonly streams: Set<ResumedWatches> }>();
  /** Whether all keys of the store have one home, and so one log. */
  readonly #isOneZone: () => boolean;

  constructor(options: ForwardingOptions) {
    this.#options = options;
    this.#clock = options.clock;
    setMaxListeners(0, this.#closed.signal);
    this.#isOneZone = oneZoneTest(options);
    this.#tunnels = new OwnerTunnels(options, this.#watches);
    this.#settlement = options.pipeline.settlement;
    this.#mirror = options.mirror?.(this.#watches);
    const unary = new Map<string, UnaryHandler>();
    const streams = new Map<string, StreamHandler>();
    for (const method of loadMemberMethods().values()) {
      if (method.isResponseStream) streams.set(method.path, this.#stream(method));
      else unary.set(method.path, (request, caller) => this.#call(method, request, caller));
    }
    const status = loadMemberMethods().get(statusPath);
    if (status) unary.set(statusPath, (request, caller) => this.#status(status, request, caller));
    const pages = Object.entries(refusedPages(() => refusal("noLeader"))).map(([path, own]) => {
      return [path, path === "/version" ? own : this.#page(path, own)] as const;
    });
    const admission = admissionOf(options.pipeline.admission, options.root);
    this.#bounds = { clock: options.clock, admission, isFar: true };
    this.handlers = withTurns({ unary, streams }, options.clock, this.#closed.signal);
    this.pages = Object.fromEntries(pages);
    void this.#tunnels.announce([]);
  }

  adopt(connection: Connection): void {
    if (connection.stream.destroyed) return;
    this.track(connection);
    this.#protocols ??= new Protocols(this.handlers, this.pages, this.#bounds);
    this.#protocols.adopt(connection);
  }

  /** Begins to count the use of a connection. */
  track({ stream, client }: Connection): void {
    this.#uses.set(client.address, { requests: 0, streams: new Set() });
    stream.once("close", () => this.#uses.delete(client.address));
  }

  /** Reads from the mirror of the store's present home. Call this when the zones have changed. */
  followHome(): void {
    if (this.#mirror?.owner === this.#options.group()) return;
    this.#mirror?.close();
    this.#mirror = this.#options.mirror?.(this.#watches);
  }

  /** See `OwnerTunnels.advertise`. */
  advertise(url: string): void {
    this.#tunnels.advertise(url);
  }

  /** Requests that the doors of removed members be deleted from the member list. */
  unregister(departed: readonly string[]): void {
    if (departed.length > 0) void this.#tunnels.announce(departed);
  }

  /** Usage statistics for each open connection, by client address. */
  uses(): ReadonlyMap<string, ClientUse> {
    return new Map(
      [...this.#uses].map(([address, { requests, streams }]) => {
        const watches = [...streams].reduce((sum, { size }) => sum + size, 0);
        return [address, { requests, watches }];
      }),
    );
  }

  close(): void {
    this.#closed.abort();
    this.#tunnels.close();
    this.#mirror?.close();
    this.#protocols?.close();
  }

  async #call(
    { path, name, request: type }: Method,
    message: object,
    caller: Caller,
    requiresLeader: boolean = caller.requiresLeader,
  ): Promise<Encoded> {
    this.#count(caller);
    const bytes = encode(type, message);
    const { effect, proof, resend, isLasting, outlivesCaller } = ruleOf(name, message);
    const mirror = isForMirror(path, message)
      ? (isAlone: boolean) => this.#mirror?.tunnelOf("calls", isAlone && !requiresLeader)
      : this.#leased(path, message);
    const delivery = {
      lane: bytes.byteLength < largeMessageBytes ? "calls" : "values",
      isRepeatable: resend === "freely",
      isLocal: proof === "none" || proof === "position",
      takesTicket: resend === "once-proved" && this.#isOneZone(),
      isLasting: isLasting === true,
      outlivesCaller,
      requiresLeader,
      signal: outlivesCaller ? this.#closed.signal : caller.signal,
      deadlineAtMs: outlivesCaller ? Infinity : caller.deadlineAtMs,
      mirror,
    } as const;
    const parts = await this.#ask(delivery, callerOf(path, caller), bytes, caller);
    return kept(caller, parts, effect === "none");
  }

  /** The way to the mirror for a linearizable read, in a zone with local strict reads. */
  #leased(path: string, message: object): Delivery["mirror"] {
    const mirror = this.#mirror;
    if (!this.#settlement.isInUse || mirror?.isReadLocally !== true) return undefined;
    return isForMirror(path, message, true) ? () => mirror.leasedTunnel() : undefined;
  }

  /** A member's status or, as at an etcd that is cut off, the door's own without a leader. */
  async #status(method: Method, request: object, caller: Caller): Promise<object> {
    try {
      return await this.#call(method, request, caller, true);
    } catch (error) {
      if (this.#mirror === undefined || meridianCodeOf(error) !== "NOT_LEADER") throw error;
      const header = this.#mirror.lastHeader;
      const errors = [refusal("noLeader").message];
      return { header, version: serverVersion, raftTerm: header.raft_term, errors };
    }
  }

  #ask(
    delivery: Delivery & { readonly outlivesCaller?: true | undefined },
    caller: Encodable<IRelayedCaller>,
    request: Uint8Array,
    client?: Caller,
  ): Promise<readonly Buffer[]> {
    const earlyUntilMs = this.#clock.nowMs() + silentMs;
    return this.#tunnels.run(delivery, (tunnel, signal, ticket) => {
      // An attempt with an applied ticket only fetches an outcome.
      if (client?.isGone() === true && ticket?.isApplied !== true)
        return Promise.reject(refusal("timeout"));
      const timeoutMs = this.#leftMs(client);
      // A call that outlives its caller is not cancelled, but its member must not send the write.
      const left =
        delivery.outlivesCaller && ticket?.isApplied !== true ? client?.signal : undefined;
      return new Promise((resolve, reject) => {
        const cancel = (): void => (tunnel.cancel(call), reject(signal.reason as Error));
        const tellLeft = (): void => tunnel.send({ call, hasLeft: true });
        const onEnd = (error?: Error): void => {
          signal.removeEventListener("abort", cancel);
          left?.removeEventListener("abort", tellLeft);
          if (error === undefined) return;
          // A member that stops gives its calls up early, and another can complete them.
          const mayMove = (ticket ?? delivery.isRepeatable) && this.#clock.nowMs() < earlyUntilMs;
          const isGivenUp = mayMove && error.message === refusal("timeout").message;
          reject(isGivenUp ? new MeridianError("UNKNOWN", error.message) : error);
        };
        const call = tunnel.begin(
          { ...caller, ticket, timeoutMs },
          { onMessage: resolve, onEnd },
          request,
        );
        signal.addEventListener("abort", cancel);
        left?.addEventListener("abort", tellLeft);
      });
    });
  }

  /** See `RelayedCaller.timeout_ms`. */
  #leftMs(client: Caller | undefined): number {
    if (client === undefined || client.deadlineAtMs === Infinity) return 0;
    return Math.max(1, Math.ceil(client.deadlineAtMs - this.#clock.nowMs()));
  }

  #stream(method: Method): StreamHandler {
    return (call) => {
      const { caller } = call;
      const { streams } = this.#count(caller) ?? {};
      const { name } = method;
      const watches =
        name === "Watch/Watch"
          ? new ResumedWatches(method, this.#watches, this.#clock, caller.flow)
          : undefined;
      const resumption =
        watches ??
        (name === "Lease/LeaseKeepAlive" ? new Renewals(method, caller.flow) : new Single(method));
      if (watches !== undefined) streams?.add(watches);
      void new ForwardedStream(call, callerOf(method.path, caller), resumption)
        .run(this.#tunnels, watches && (() => this.#mirror?.tunnelOf("watches", false)))
        .finally(() => watches && streams?.delete(watches));
    };
  }

  /** A member's page, or the door's own if no member answers. */
  #page(path: string, own: Page): Page {
    return async (query) => {
      const late = new AbortController();
      const stopTimer = this.#clock.after(pageMs, () => late.abort());
      const kind = { lane: "calls", isRepeatable: true, isLocal: true } as const;
      const delivery = { ...kind, requiresLeader: true, signal: late.signal };
      try {
        const parts = await this.#ask(delivery, { path }, Buffer.from(query.toString()));
        return JSON.parse(Buffer.concat(parts).toString()) as PageAnswer;
      } catch (error) {
        if (error instanceof EtcdError) return await own(query);
        throw error;
      } finally {
        stopTimer();
      }
    };
  }

  #count({ address }: Caller) {
    const use = this.#uses.get(address);
    if (use !== undefined) use.requests += 1;
    return use;
  }
}

/**
 * Counts a member's answer as this node's memory. It has arrived, so waiting would save nothing.
 * @throws {EtcdError} if there is no room. The answer to a write is then lost, as in a timeout.
 */
function kept(caller: Caller, parts: readonly Buffer[], isRead: boolean): Encoded {
  const bytes = lengthOf(parts);
  if (bytes < largeAnswerBytes || memoryOf(caller).ask(bytes)) return new Encoded(parts);
  throw refusal(isRead ? "tooManyRequests" : "timeout");
}

function oneZoneTest({ node, root }: ForwardingOptions): () => boolean {
  let known: { readonly zones: unknown; readonly isOne: boolean } | undefined;
  return () => {
    const { tree } = node;
    if (known?.zones !== tree.zonesInForce)
      known = { zones: tree.zonesInForce, isOne: zoneRoots({ tree, root }).length === 1 };
    return known.isOne;
  };
}

function callerOf(path: string, caller: Caller): Encodable<IRelayedCaller> {
  const { address, certified, identities, token, requiresLeader, traceparent } = caller;
  const isJson = caller.way === "etcd-json";
  return { path, address, certified, identities, token, requiresLeader, traceparent, isJson };
}
