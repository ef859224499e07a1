import type { Place } from "@meridian/routing";
import type { ClientPipeline } from "../connection/pipeline.ts";
import type { ClusterSession } from "./session.ts";

/** The cluster that owns a path, and the one to which its zone is moving. */
export interface PathHome {
  readonly cluster: string;
  readonly movingTo: string | undefined;
}

interface MovedSession {
  readonly pipeline: ClientPipeline;
  readonly session: ClusterSession;
  /** The session's directories that this cluster currently owns. */
  directories: readonly string[];
}

/**
 * Sessions that continue at other clusters, because zones that contain their ephemeral nodes have
 * moved there. The old home has registered each session at the new one, with the same id and
 * secret. Writes use the client's own session with that cluster; a moved session only keeps its
 * nodes alive.
 */
export class MovedSessions {
  readonly #open: (cluster: string, session: ClusterSession) => ClientPipeline;
  readonly #moved = new Map<string, MovedSession>();

  /** `open` creates a pipeline that resumes the session at a cluster. */
  constructor(open: (cluster: string, session: ClusterSession) => ClientPipeline) {
    this.#open = open;
  }

  /** Returns the pipeline of a moved session at a cluster, even if the session has ended. */
  get(cluster: string, session: number): ClientPipeline | undefined {
    return this.#moved.get(keyOf(cluster, session))?.pipeline;
  }

  all(): readonly ClientPipeline[] {
    return [...this.#moved.values()].map(({ pipeline }) => pipeline);
  }

  /**
   * Resumes sessions at the current homes of their ephemeral nodes. `own` are the client's own
   * sessions, and `keeper` is the cluster that stores the zone table.
   */
  follow(
    own: readonly ClientPipeline[],
    keeper: string,
    homeOf: (path: string) => PathHome,
    membersOf: (cluster: string) => readonly Place[],
  ): void {
    this.#forgetEnded();
    const needed = new Map<string, string[]>();
    for (const pipeline of [...own, ...this.all()]) {
      const session = pipeline.openSession;
      if (session === undefined) continue;
      const coming = new Set<string | undefined>();
      for (const directory of session.directories) {
        const home = homeOf(directory);
        if (home.cluster === pipeline.name) coming.add(home.movingTo);
        if (own.some(({ name, sessionId }) => name === home.cluster && sessionId === session.id)) {
          continue;
        }
        const key = keyOf(home.cluster, session.id);
        const there = needed.get(key);
        if (there === undefined) needed.set(key, [directory]);
        else there.push(directory);
        // A write that followed a redirect is at the new home, while the table names the old one.
        if (!this.#moved.has(key) && !pipeline.awaitsZones) this.#resume(home.cluster, session);
      }
      const homes = [...coming].filter((to) => to !== undefined).map(membersOf);
      pipeline.watchMove(
        homes.length > 0 && pipeline.name !== keeper ? { keeper, homes } : undefined,
      );
    }
    for (const [key, moved] of this.#moved) {
      moved.directories = needed.get(key) ?? [];
      if (moved.directories.length > 0) continue;
      // The nodes have moved again. Ending the session could delete them at a cluster that has not
      // yet learned of the move.
      this.#moved.delete(key);
      void moved.pipeline.close({ isLeft: true });
    }
  }

  #resume(cluster: string, session: ClusterSession): void {
    const pipeline = this.#open(cluster, session);
    this.#moved.set(keyOf(cluster, session.id), { pipeline, session, directories: [] });
    pipeline.attach();
  }

  /**
   * Drops ended sessions. Once a session has ended at the cluster that owns its ephemeral nodes,
   * those nodes are gone, even if the session survives elsewhere.
   */
  #forgetEnded(): void {
    for (const [key, { pipeline, session, directories }] of this.#moved) {
      if (pipeline.isUsable) continue;
      this.#moved.delete(key);
      for (const directory of directories) session.directories.delete(directory);
    }
  }
}

function keyOf(cluster: string, session: number): string {
  return `${cluster} ${session}`;
}
