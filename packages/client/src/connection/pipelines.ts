import { type Destination, type Directory, ownerOf } from "@meridian/routing";
import { zonesPath } from "@meridian/zones";
import { whyPaused } from "../routing/route-errors.ts";
import { MovedSessions, type PathHome } from "../sessions/moved-sessions.ts";
import type { ClusterSession, UnreleasedSession } from "../sessions/session.ts";
import type { PipelineContext } from "./pipeline-context.ts";
import { ClientPipeline } from "./pipeline.ts";

/**
 * All pipelines of a client, opened on first use. There is one with a session for each cluster that
 * the client writes to, and a sessionless one for each type of node that it only reads from.
 */
export class Pipelines {
  readonly #context: PipelineContext;
  readonly #directory: () => Directory;
  readonly #sessions = new Map<string, ClientPipeline>();
  readonly #readers = new Map<string, ClientPipeline>();
  readonly #moved = new MovedSessions((cluster, moved) => this.#open(cluster, moved));
  readonly #unlisten: () => void;
  #isClosed = false;

  /**
   * `listen` registers a listener for zone table changes, and returns a function that unregisters
   * it.
   */
  constructor(
    context: PipelineContext,
    directory: () => Directory,
    listen: (listener: () => void) => () => void,
  ) {
    this.#context = context;
    this.#directory = directory;
    this.#unlisten = listen(() => this.#followZones());
  }

  /** Returns the pipeline that holds the session with a cluster. */
  session(cluster: string): ClientPipeline {
    let pipeline = this.#sessions.get(cluster);
    if (pipeline === undefined) {
      pipeline = this.#open(cluster);
      this.#sessions.set(cluster, pipeline);
      if (this.#isClosed) void pipeline.close();
    }
    return pipeline;
  }

  #open(cluster: string, moved?: ClusterSession): ClientPipeline {
    return new ClientPipeline(this.#context, {
      name: cluster,
      hasSession: true,
      ...(moved && { moved }),
      followsLeader: true,
      unavailable: this.#directory().outageOf(cluster),
      candidates: () => this.#directory().ways({ kind: "cluster", cluster }, "write"),
      isWatching: () => this.#isWatching(),
      whyPaused: (path) => this.whyPaused(path),
      hasLocalReads: () => this.#directory().zones.hasLocalReads,
      isVacated: (session, isStranger) => {
        if (moved !== undefined && isStranger && this.#hasAllNodes(cluster, session)) return true;
        return this.#isVacated(cluster, session, moved !== undefined);
      },
      onDeleted: (path) => this.noteAbsent(path),
      // A write's response may arrive after the zone table that moves its zone.
      onEphemerals: (directories) => {
        const homes = directories.map((directory) => this.#homeOf(directory));
        if (homes.some((home) => home.movingTo !== undefined || home.cluster !== cluster))
          this.#followZones();
      },
    });
  }

  /** Whether the caller's region reports that it is cut off from the global tier. */
  isCutOff(): boolean {
    return this.#context.isCutOff();
  }

  /** Records that no session has a node at a path, or a sequential one that begins so. */
  noteAbsent(path: string): void {
    for (const { openSession } of [...this.sessions(), ...this.#moved.all()])
      openSession?.noteAbsent(path);
  }

  /**
   * Whether a new home got the session's zones with all their nodes. A move brings each session
   * that owns one, so if that home lacks the session, other clients had deleted its nodes.
   */
  #hasAllNodes(cluster: string, { directories }: ClusterSession): boolean {
    return ![...directories].some((it) => this.homeOf(it) === cluster && this.isTakenOver(it, 0));
  }

  /** Whether a session has followed a zone, and lives on elsewhere for each node that it owns. */
  #isVacated(cluster: string, session: ClusterSession, isMoved: boolean): boolean {
    const isKeptElsewhere = (path: string): boolean => {
      const home = this.homeOf(path);
      // A takeover carries no nodes along.
      if (this.isTakenOver(path, 0)) return false;
      return home !== cluster && this.holder(home, session.id)?.isUsable === true;
    };
    const hasFollowed = isMoved || [...session.directories].some(isKeptElsewhere);
    return hasFollowed && !session.isCreating && session.owned.every(isKeptElsewhere);
  }

  /**
   * Returns the pipeline that maintains the given session at a cluster, or undefined if there is
   * none.
   */
  holder(cluster: string, session: number): ClientPipeline | undefined {
    const own = this.#sessions.get(cluster);
    return own?.sessionId === session ? own : this.#moved.get(cluster, session);
  }

  /** The cluster that owns a path as far as this client knows. It may not be reachable. */
  homeOf(path: string): string {
    return this.#homeOf(path).cluster;
  }

  /** Describes the move for which a path's writes and strict reads wait, if there is one. */
  whyPaused(path: string): string | undefined {
    return whyPaused(this.#directory(), path);
  }

  /** Whether a takeover has ended the ephemeral node that has this path and fencing token. */
  isTakenOver(path: string, fencingToken: number): boolean {
    return fencingToken < (this.#directory().zones.policyOf(path).lostBelow ?? 0);
  }

  #homeOf(path: string): PathHome {
    const directory = this.#directory();
    const policy = directory.zones.policyOf(path);
    return { cluster: ownerOf(policy, directory), movingTo: policy.movingTo };
  }

  /** Moves sessions to the new homes of their ephemeral nodes after a possible zone change. */
  #followZones(): void {
    this.#moved.follow(
      this.sessions(),
      this.homeOf(zonesPath),
      (path) => this.#homeOf(path),
      (cluster) => this.#directory().candidates({ kind: "cluster", cluster }),
    );
    for (const pipeline of [...this.sessions(), ...this.#moved.all()]) pipeline.onZonesFollowed();
  }

  /**
   * Returns the pipeline for reads at a destination. If the client has a session with that cluster,
   * reads are ordered with the session's writes.
   */
  reader(destination: Destination): ClientPipeline {
    if (destination.kind === "cluster") {
      const session = this.#sessions.get(destination.cluster);
      if (session?.isUsable === true) return session;
    }
    return this.sessionless(destination);
  }

  /** The sessionless pipeline to a destination. */
  sessionless(destination: Destination): ClientPipeline {
    const cluster = destination.kind === "cluster" ? destination.cluster : "";
    const name = cluster === "" ? destination.kind : cluster;
    // The space distinguishes the key from cluster names, which cannot contain one.
    const key = cluster === "" ? ` ${name}` : name;
    let pipeline = this.#readers.get(key);
    if (pipeline === undefined) {
      pipeline = new ClientPipeline(this.#context, {
        name,
        hasSession: false,
        // In a distant cluster, going through a follower would only add an extra hop to the leader.
        followsLeader: cluster !== "" && cluster !== this.#directory().region,
        unavailable: this.#directory().outageOf(cluster),
        candidates: () => this.#directory().ways(destination),
        whyPaused: (path) => this.whyPaused(path),
        isWatching: () => this.#isWatching(),
      });
      this.#readers.set(key, pipeline);
      if (this.#isClosed) void pipeline.close();
    }
    return pipeline;
  }

  #isWatching(): boolean {
    return this.all().some(({ hasWatches }) => hasWatches);
  }

  /** All pipelines with a session. */
  sessions(): readonly ClientPipeline[] {
    return [...this.#sessions.values()];
  }

  /** All pipelines that carry requests. */
  all(): readonly ClientPipeline[] {
    return [...this.#sessions.values(), ...this.#readers.values()];
  }

  /** The pipelines to a cluster that exist already. */
  at(cluster: string): readonly ClientPipeline[] {
    return this.all().filter(({ name }) => name === cluster);
  }

  /** Ends all sessions and open requests. Returns the sessions that may still own nodes. */
  async close(): Promise<readonly UnreleasedSession[]> {
    this.#isClosed = true;
    this.#unlisten();
    const all = [...this.all(), ...this.#moved.all()];
    const closing = all.map(async (pipeline): Promise<readonly UnreleasedSession[]> => {
      const session = await pipeline.close();
      if (session === undefined) return [];
      const cluster = pipeline.name;
      // A session that has followed a zone lists its nodes of all clusters.
      const paths = session.ephemerals?.filter((path) => this.homeOf(path) === cluster);
      if (paths?.length === 0) return [];
      return [{ cluster, sessionId: session.id, paths, timeoutMs: session.timeoutMs }];
    });
    return (await Promise.all(closing)).flat();
  }
}
