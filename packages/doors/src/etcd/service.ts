import { type ClusterView, every, type Pipeline } from "@meridian/serving";
import { invariant } from "@meridian/transport";
import { admissionOf } from "../store-admission.ts";
import type { Runtime } from "../runtime.ts";
import { LeaderStreams } from "./calls/leader-streams.ts";
import { Members } from "./cluster/members.ts";
import { handlersOf } from "./handlers.ts";
import { moved, unreadable, refusal } from "./protocol/status.ts";
import type { TurnHandlers } from "./recipes/turns.ts";
import type { PortBounds } from "./server/client-connection.ts";
import type { Pages } from "./server/gateway.ts";
import { pagesOf } from "./server/pages.ts";
import { type Connection, Protocols } from "./server/protocols.ts";
import { lastWriteRequest } from "./store/last-write-request.ts";
import { Store } from "./store/store.ts";
import { WatchHub } from "./watch/watch-hub.ts";

/** The node that serves etcd's clients. */
export interface EtcdNode extends Runtime {
  readonly node: ClusterView;
  readonly pipeline: Pipeline;
}

/** The settings of one door's services. */
export interface EtcdSettings {
  /** The path under which clients' keys are stored. */
  readonly root: string;
  /** The id in the table of stores. The service ends with that store. */
  readonly storeId?: string | undefined;
  /** Interval between progress notifications, unless the store's record has one. */
  readonly progressMs: number;
}

/** Usage statistics for one connection to a door. */
export interface ClientUse {
  /** Number of calls so far. A stream counts as one call. */
  readonly requests: number;
  /** Number of open watches. */
  readonly watches: number;
}

/** etcd's interval between progress notifications. */
export const defaultProgressMs: number = 10 * 60_000;

/** How long a member that lags is waited for. Its door then asks another. */
const reachMs = 1_000;

/** Implements etcd's services for the keys below one root. Connections may come from any door. */
export class EtcdService {
  readonly handlers: TurnHandlers;
  readonly pages: Pages;
  readonly #store: Store;
  /** Whether the service has ended, because its store has moved away or is gone. */
  hasLeft = false;
  readonly #hub: WatchHub;
  readonly #members: Members;
  readonly #bounds: PortBounds;
  /** Made for the first connection. The calls of other doors need none. */
  #protocols: Protocols | undefined;
  readonly #left = new AbortController();
  #progress: { readonly periodMs: number; readonly stop: () => void } | undefined;
  /** Aborted when the service is closed. */
  readonly #isOpen = new AbortController();
  /** Number of calls on each open connection, by client address. */
  readonly #requests = new Map<string, number>();
  #connections = 0;
  #wasSealed = false;

  constructor(
    options: EtcdNode,
    { root, storeId, progressMs }: EtcdSettings,
    store: Store = new Store({ ...options, root, storeId }),
  ) {
    const { node, pipeline, random, clock } = options;
    const hub = new WatchHub(store);
    const members = new Members(store);
    const leaderStreams = new LeaderStreams(node);
    const askForLastWrite = lastWriteRequest(store);
    node.onTurnEnd(() => {
      // An error in a door must not propagate to the node's loop.
      try {
        if (store.hasLeft) return this.#handOver();
        if (storeId) this.#paceProgress(progressMs);
        if (pipeline.settlement.isInUse) askForLastWrite();
        if (store.isScraped) store.noteLeader();
        hub.onTurnEnd();
        // The old home may be switched off before it hears that the move is complete.
        const isSealed = store.tree.stores.passageOf(root) === "leaving";
        if (isSealed && !this.#wasSealed) hub.handOver();
        this.#wasSealed = isSealed;
        // The watches of a removed member would stay open but silent.
        if (!node.isReadable) hub.close(unreadable(node));
        store.conditions.onTurnEnd();
        store.waits.onTurnEnd();
        leaderStreams.onTurnEnd();
      } catch (error) {
        hub.close(error as Error);
      }
    }, this.#isOpen.signal);
    const wallMs = (): number => clock.wallMs();
    const onCall = (address: string): void => {
      const count = this.#requests.get(address);
      if (count !== undefined) this.#requests.set(address, count + 1);
    };
    const left = this.#left.signal;
    const handlers = handlersOf({
      store,
      hub,
      members,
      leaderStreams,
      left,
      ended: this.#isOpen.signal,
      random,
      wallMs,
      onCall,
    });
    const pages = pagesOf(store, () => this.#connections);
    this.#bounds = { clock, admission: admissionOf(pipeline.admission, root) };
    this.handlers = handlers;
    this.pages = pages;
    this.#store = store;
    this.#hub = hub;
    this.#members = members;
    this.#paceProgress(progressMs);
  }

  /** See `Revisions.position`. */
  get revision(): number {
    return this.#store.revisions.position;
  }

  get term(): number {
    return this.#store.node.term;
  }

  /** Number of open watches. */
  get watchCount(): number {
    return [...this.#hub.watchCounts().values()].reduce((sum, count) => sum + count, 0);
  }

  /** See `Store.memberIdOf`. */
  memberIdOf(node: string): ReturnType<Store["memberIdOf"]> {
    return this.#store.memberIdOf(node);
  }

  /**
   * Waits a moment for this member to reach a revision that another has shown. Returns whether it
   * has, or has proved by a read index that its history has no such revision.
   */
  async reach(revision: number): Promise<boolean> {
    await this.#store.conditions.within(() => this.revision >= revision, reachMs);
    if (this.revision >= revision) return true;
    return await this.#store.catchUp(reachMs).then(
      () => true,
      () => this.revision >= revision,
    );
  }

  /** Registers a node's door in the member list, as soon as the cluster accepts writes. */
  register(node: string, url: string): void {
    this.#members.register(node, url, this.#isOpen.signal);
  }

  /** Removes the doors of departed members from the member list. */
  unregister(departed: readonly string[]): void {
    this.#members.unregister(departed, this.#isOpen.signal);
  }

  /** Usage statistics for each open connection, by client address. */
  uses(): ReadonlyMap<string, ClientUse> {
    const watches = this.#hub.watchCounts();
    return new Map(
      [...this.#requests].map(([address, requests]) => {
        return [address, { requests, watches: watches.get(address) ?? 0 }];
      }),
    );
  }

  adopt(connection: Connection): void {
    if (connection.stream.destroyed) return;
    this.track(connection);
    this.#protocols ??= new Protocols(this.handlers, this.pages, this.#bounds);
    this.#protocols.adopt(connection);
  }

  /** Begins to count the use of a connection. */
  track(connection: Connection): void {
    this.#connections += 1;
    const { address } = connection.client;
    this.#requests.set(address, 0);
    connection.stream.once("close", () => {
      invariant(this.#connections > 0, "a connection that closes was counted");
      this.#connections -= 1;
      this.#requests.delete(address);
    });
  }

  close(): void {
    this.#end(refusal("stopped"));
    this.#protocols?.close();
  }

  /** The member that has the watches reads the interval, so a change reaches open ones. */
  #paceProgress(ownMs: number): void {
    const { id = "", tree, clock } = this.#store;
    const periodMs = tree.stores.served.get(id)?.progressMs ?? ownMs;
    if (periodMs === this.#progress?.periodMs) return;
    this.#progress?.stop();
    this.#progress = { periodMs, stop: every(clock, periodMs, () => this.#hub.progress()) };
  }

  /** Sends the calls to the store's new home. The watches resume there after the last change. */
  #handOver(): void {
    if (!this.#store.isGone) this.#hub.handOver();
    this.#end(moved());
    this.hasLeft = true;
    this.#left.abort();
  }

  #end(error: Error): void {
    this.#progress?.stop();
    this.#isOpen.abort();
    this.#store.conditions.close(error);
    this.#store.waits.close(error);
    this.#hub.close(error);
  }
}
