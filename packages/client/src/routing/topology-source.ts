import { Directory, type TopologySnapshot } from "@meridian/routing";
import { firstAnswer, retries, Retry } from "@meridian/transport";
import { isBarring, type ITopologyResponse, MeridianError } from "@meridian/wire";
import type { ChannelPool } from "../connection/channel.ts";
import { endingWith, type Runtime } from "../runtime.ts";
import { isAboutClient } from "../connection/refusals.ts";

/** Options that specify where to fetch the topology, and for which region. */
export interface TopologyOptions {
  readonly runtime: Runtime;
  readonly pool: ChannelPool;
  /** Addresses (host:port) of the nodes to query first. */
  readonly endpoints: readonly string[];
  /** The caller's region, or undefined to use the region of the first node that responds. */
  readonly region: string | undefined;
}

/** Minimum interval between refreshes. */
const refreshMinMs = 1_000;
/** Maximum number of attempts to fetch a zone table version that another node has announced. */
const attemptsMax = 5;
/** Maximum number of nodes to ask in one round. */
const askedMax = 8;

/**
 * Keeps the directory up to date. It fetches the topology from a node at startup, periodically, and
 * on demand.
 */
export class TopologySource {
  /** Identity of the platform that responded first, or "" if none has reported one. */
  platform = "";
  readonly #options: TopologyOptions;
  #directory: Directory | undefined;
  #snapshot: TopologySnapshot = {};
  #region: string | undefined;
  #announcedVersion = 0;
  #refreshedAtMs = -Infinity;
  #refreshing: Promise<void> | undefined;
  #reaching: Promise<void> | undefined;
  readonly #stop = new AbortController();
  readonly #listeners = new Set<() => void>();
  readonly #revisit: Retry;

  constructor(options: TopologyOptions) {
    this.#options = options;
    this.#region = options.region;
    this.#revisit = new Retry(options.runtime, retries.revisit);
  }

  /** The directory as last reported. `start` must have succeeded. */
  get directory(): Directory {
    if (this.#directory === undefined) throw new Error("the topology is not known yet");
    return this.#directory;
  }

  /** The caller's region. */
  get region(): string {
    return this.#region ?? "";
  }

  /**
   * Loads the topology for the first time, from `given` or from the endpoints.
   * @throws {MeridianError} REGION_UNAVAILABLE when no endpoint responds before the deadline. An
   * error that every node would return, such as for an expired certificate, is thrown immediately.
   * UNAUTHENTICATED from only one of several endpoints is thrown at the deadline.
   */
  async start(given: TopologySnapshot | undefined, deadlineMs: number): Promise<void> {
    if (given !== undefined) this.#adopt(given);
    const { runtime, endpoints } = this.#options;
    const deadlineAtMs = runtime.nowMs() + deadlineMs;
    const retry = new Retry(runtime);
    let last: unknown;
    while (this.#directory === undefined) {
      const refusals: MeridianError[] = [];
      try {
        await this.#ask(endpoints, refusals);
      } catch (error) {
        last = error;
        const [refusal] = refusals;
        const isFinal = isAboutClient(refusals.length, endpoints.length);
        if (refusal !== undefined && (isFinal || runtime.nowMs() >= deadlineAtMs)) throw refusal;
        // The endpoints are not Meridian nodes: the port belongs to another service.
        if (error instanceof MeridianError && error.code === "UNSUPPORTED")
          throw unreachable(endpoints, last);
        if (error instanceof MeridianError && isBarring(error.code)) throw error;
        if (runtime.nowMs() >= deadlineAtMs || this.#isClosed) throw unreachable(endpoints, last);
        if (runtime.nowMs() + retry.ceilingMs > deadlineAtMs) retry.reset();
        await this.#wait(retry);
      }
      if (this.#isClosed) throw unreachable(endpoints, last);
    }
    this.#schedule();
  }

  /** Refreshes the topology soon. Concurrent calls share one round. */
  refresh(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.#refreshing ??= this.#refresh().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  /** The zone table version in the directory. */
  get zonesVersion(): number {
    return this.#snapshot.zonesVersion ?? 0;
  }

  /** The newest zone table version that any node has announced. The directory may lack it yet. */
  get newestZonesVersion(): number {
    return Math.max(this.zonesVersion, this.#announcedVersion);
  }

  /**
   * Fetches a new zone table version from the node at `address`, which is known to have it. Other
   * nodes may not have received it yet.
   */
  async reach(zonesVersion: number, address?: string): Promise<void> {
    this.#announcedVersion = Math.max(this.#announcedVersion, zonesVersion);
    // All streams of a client and its siblings announce a new version at about the same time.
    while (this.#reaching !== undefined) await this.#reaching;
    if (this.zonesVersion >= zonesVersion || this.#isClosed) return;
    this.#reaching = this.#refreshFrom(address).finally(() => (this.#reaching = undefined));
    await this.#reaching;
    for (let attempt = 0; attempt < attemptsMax && !this.#isClosed; attempt += 1) {
      if (this.zonesVersion >= zonesVersion) return;
      await this.refresh();
    }
  }

  /** Calls `listener` after each refresh, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Stops refreshing. */
  close(): void {
    this.#stop.abort();
    this.#revisit.cancel();
  }

  get #isClosed(): boolean {
    return this.#stop.signal.aborted;
  }

  /** Waits for the next delay of `retry`, or until the source is closed. */
  async #wait(retry: Retry, askedMs?: number): Promise<void> {
    await endingWith(this.#stop.signal, retry.wait(askedMs)).catch(() => retry.cancel());
  }

  async #refresh(): Promise<void> {
    const { runtime } = this.#options;
    const waitMs = this.#refreshedAtMs + refreshMinMs - runtime.nowMs();
    if (waitMs > 0) await this.#wait(new Retry(runtime), waitMs);
    this.#refreshedAtMs = runtime.nowMs();
    if (!this.#isClosed) await this.#refreshFrom(undefined);
  }

  /** Queries the known nodes, starting with the one at `first`. */
  async #refreshFrom(first: string | undefined): Promise<void> {
    const { pool, endpoints } = this.#options;
    try {
      const near = { kind: "cluster", cluster: this.directory.region } as const;
      const places = this.directory.candidates(near).map(({ address }) => address);
      const witnesses = new Set(this.directory.witnesses.map(({ address }) => address));
      const used = pool.addresses().filter((address) => !witnesses.has(address));
      const known = [...used, ...endpoints, ...places];
      await this.#ask([...new Set(first === undefined ? known : [first, ...known])]);
    } catch {
      // Keep the known topology. Operations that need a node trigger another refresh.
    }
  }

  #schedule(): void {
    this.#revisit.later(() => {
      void this.refresh();
      if (!this.#isClosed) this.#schedule();
    });
  }

  /** Adopts the first response. Refusals of the client's credentials are added to `refusals`. */
  async #ask(addresses: readonly string[], refusals: MeridianError[] = []): Promise<void> {
    if (addresses.length === 0)
      throw new MeridianError("BAD_ARGUMENTS", "no endpoints are configured");
    const note = (error: unknown): never => {
      if (error instanceof MeridianError && error.code === "UNAUTHENTICATED") refusals.push(error);
      throw error;
    };
    const ask = (address: string, ms: number) => this.#askOne(address, ms).catch(note);
    const some = addresses.slice(0, askedMax);
    this.#adopt(await firstAnswer(this.#options.runtime, some, ask, this.#stop.signal));
  }

  async #askOne(address: string, deadlineMs: number): Promise<ITopologyResponse> {
    const { pool } = this.#options;
    const { channel } = pool.to(address);
    const topology = await pool.call(address, () => channel.topology({ deadlineMs }));
    // A node that has just started does not know the zones yet. Without them every path would seem
    // to belong to the global tier.
    if (topology.zones.length === 0 && topology.regions.length === 0) {
      const why = "has not loaded the zone table yet, or is a witness, which never does";
      throw new MeridianError("REGION_UNAVAILABLE", `${address} ${why}`);
    }
    this.platform ||= topology.platform;
    this.#region ??= (await channel.status({ deadlineMs })).region;
    return topology;
  }

  #adopt(topology: TopologySnapshot): void {
    if (this.#isClosed) return;
    const known = this.#snapshot;
    const isOlder = (topology.zonesVersion ?? 0) < (known.zonesVersion ?? 0);
    // A lagging node may have a newer node list but an older zone table.
    const zones = isOlder ? known : topology;
    this.#snapshot = {
      nodes: topology.nodes,
      regions: topology.regions,
      zones: zones.zones,
      zonesVersion: zones.zonesVersion,
      detours: zones.detours,
    };
    const { runtime } = this.#options;
    this.#directory = new Directory(this.#snapshot, this.region, () => runtime.random());
    for (const listener of this.#listeners) listener();
  }
}

/** Maximum number of endpoints listed in an error, since a local platform has dozens. */
const namedMax = 3;

function unreachable(endpoints: readonly string[], cause: unknown): MeridianError {
  const reason = cause instanceof MeridianError ? ` (${cause.description})` : "";
  const more = endpoints.length - namedMax;
  const rest = more > 0 ? ` and ${more} more` : "";
  const named = `${endpoints.slice(0, namedMax).join(", ")}${rest}`;
  const message = `no endpoint is responding: ${named}${reason}; is the platform running?`;
  return new MeridianError("REGION_UNAVAILABLE", message, { cause });
}
