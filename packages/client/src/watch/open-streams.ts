import { originsOf, streamedBy, watchSteps, wholeSteps } from "@meridian/routing";
import { MeridianError } from "@meridian/wire";
import { globalCluster, type ZonePolicy } from "@meridian/zones";
import type { Position } from "../causality/position.ts";
import { decodeToken } from "../causality/token.ts";
import { Changes, type ChangesContext, type ChangesOptions } from "../changes/changes.ts";
import type { ClientContext } from "../client-context.ts";
import type { Answer } from "../operations/result.ts";
import type { Reading } from "../routing/router.ts";
import { OpenWatches } from "./open-watches.ts";
import { Watch, type WatchContext, type WatchOptions } from "./watch.ts";

/** Maximum time for which a lagging watch delays a read. */
const catchUpMaxMs = 1_000;

/** The open watches and change streams of a client. */
export class Streams {
  readonly #context: ClientContext;
  readonly #open = new Set<{ close(): void }>();
  readonly #watches = new OpenWatches();

  constructor(context: ClientContext) {
    this.#context = context;
  }

  /** Opens a watch. */
  watch(path: string, options: WatchOptions): Watch {
    const { scope, runtime, router, pipelines, topology, token } = this.#context;
    const wanted = options.consistency ?? "regional";
    router.ownerOf(path);
    const isWhole = options.complete === true && wanted !== "strict";
    let needed: readonly ZonePolicy[] = [];
    const context: WatchContext = {
      scope,
      runtime,
      token,
      open: this.#watches,
      get origins() {
        return originsOf(topology.directory.zones.policyOf(path), topology.directory);
      },
      get directory() {
        return topology.directory;
      },
      get zonesVersion() {
        return topology.newestZonesVersion;
      },
      learnZones: () => topology.reach(0),
      steps: (kind, isRunning) => {
        const { directory } = topology;
        const below = directory.zones.zonesWatched(path, kind, directory.regions);
        const policy = directory.zones.policyOf(path);
        // A later restriction ends the watch, whose token may have passed withheld writes.
        if (isWhole && !isRunning) needed = below;
        const whole = wholeSteps(policy, directory, needed);
        return whole.length > 0 ? whole : watchSteps(policy, wanted, directory, below, path);
      },
      pipeline: ({ destination }) => pipelines.sessionless(destination),
    };
    return new Watch(context, path, decodeToken(options.from ?? ""), options);
  }

  /**
   * Delays a read's response until the client's own watches have received the changes that the
   * response reflects. The delay is short if a watch's node is unresponsive, and never exceeds the
   * deadline of the read, which started at `beganMs`. An answer that is still ahead says so.
   * @throws the abort reason of the read's signal.
   */
  async inOrder(reading: Reading, answer: Answer, beganMs: number): Promise<Answer> {
    if (this.#watches.isEmpty) return answer;
    const isLevel = await this.catchUp(reading, beganMs, this.#shownBy(reading, answer));
    return isLevel ? answer : { ...answer, isAheadOfWatch: true };
  }

  /** Waits as `inOrder` does. Returns whether the watches have the events up to `shown`, or all. */
  async catchUp(reading: Reading, beganMs: number, shown?: Position): Promise<boolean> {
    const { path, signal } = reading;
    const late = this.#watches.behind(path, shown);
    if (late.length === 0) return true;
    const { router, runtime } = this.#context;
    const deadlineAtMs = router.deadlineAtMs(router.policyOf(path), reading, beganMs);
    const withinMs = Math.min(catchUpMaxMs, deadlineAtMs - runtime.nowMs());
    const arrived = await Promise.all(late.map((watch) => watch.catchUp(path, withinMs, signal)));
    signal?.throwIfAborted();
    return !arrived.includes(false);
  }

  /** The last change that a response includes, or undefined if that cannot be determined. */
  #shownBy({ path }: Reading, { response, owner }: Answer): Position | undefined {
    const { zones, regions } = this.#context.topology.directory;
    if (response.children && zones.templatesBelow(path, regions).length > 0) return undefined;
    const { stat } = response.node ?? response.exists ?? response.children ?? {};
    const known = this.#context.token.get(owner);
    if (stat === undefined || known === undefined) return undefined;
    return { ...known, index: Math.max(stat.czxid, stat.mzxid, stat.pzxid) };
  }

  /** Opens a change stream. */
  changes(options: ChangesOptions): Changes {
    const { scope, runtime, pool, router, topology, token } = this.#context;
    const { prefix = [], cluster } = options;
    const prefixes = typeof prefix === "string" ? [prefix] : prefix;
    if (cluster !== undefined) router.requireCluster(cluster);
    const context: ChangesContext = {
      scope,
      runtime,
      pool,
      token,
      open: this.#open,
      region: topology.region,
      cluster: cluster ?? this.#clusterOf(prefixes),
      origins: this.#originsBelow(prefixes.length === 0 ? ["/"] : prefixes),
      candidates: (name) => topology.directory.ways({ kind: "cluster", cluster: name }),
      zonesVersion: () => topology.newestZonesVersion,
      onZones: (version) => void topology.reach(version),
      refreshTopology: () => void topology.refresh(),
    };
    return new Changes(context, prefixes, options);
  }

  /** Closes all watches and streams. Queued events can still be read. */
  close(): void {
    for (const stream of this.#open) stream.close();
    this.#watches.close();
  }

  #originsBelow(paths: readonly string[]): readonly string[] {
    const { directory } = this.#context.topology;
    const { zones, regions } = directory;
    const policies = paths.flatMap((at) => [zones.policyOf(at), ...zones.zonesBelow(at, regions)]);
    const origins = policies.flatMap((policy) => {
      const { movedFrom = [], lostBelow } = policy;
      return originsOf(policy, directory).concat(lostBelow === undefined ? movedFrom : []);
    });
    return [...new Set(origins)];
  }

  #clusterOf(prefixes: readonly string[]): string {
    const { router, topology } = this.#context;
    const { directory } = topology;
    const clusters = prefixes.map((prefix) => {
      router.ownerOf(prefix);
      return streamedBy(router.policyOf(prefix), directory);
    });
    const near = directory.has(directory.region) ? directory.region : globalCluster;
    const [first = near, ...others] = clusters;
    if (others.every((other) => other === first)) return first;
    const message = `no single cluster holds ${prefixes.join(", ")}: open a stream for each`;
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
}
