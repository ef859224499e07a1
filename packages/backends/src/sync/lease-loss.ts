import type { BackendChange } from "../backend.ts";
import { pathFingerprint } from "../kept-nodes.ts";
import type { OwnNodes } from "../own-nodes.ts";
import type { Claim, FencedBackend } from "./fenced-backend.ts";
import type { LinkContext } from "./link-context.ts";

/**
 * Keeps the end of a leader's lease in the authority from passing for an ordinary delete.
 *
 * Suppose client A holds a lock at a door, and the lease that owns its node ends. If the tree only
 * deleted the node, B would get the lock while A's session lives and believes that it holds it.
 * Writing the node back is no remedy, since a native client may have the lock already. So A's
 * session ends, and takes the node with it.
 */
export class LeaseLoss {
  /** Whether this connection has seen the leases alive, and so would notice their end. */
  isWatching = false;
  readonly #context: LinkContext;
  readonly #own: OwnNodes;
  readonly #fenced: FencedBackend;
  readonly #released: ReadonlySet<string>;

  constructor(context: LinkContext, own: OwnNodes, fenced: FencedBackend, { note }: Claim) {
    this.#context = context;
    this.#own = own;
    this.#fenced = fenced;
    this.#released = new Set(note.released);
  }

  /**
   * Resolves when changes can be imported as they are. A node that went while no connection was
   * watching counts as lost with its lease.
   * @throws {Error} if a lease has ended. The next connection then ends the sessions.
   */
  async precede(changes: readonly BackendChange[]): Promise<void> {
    const lost = changes.flatMap(pathsTaken).filter((path) => this.#own.isLeased(path));
    if (lost.length === 0) return;
    if (this.isWatching) return await this.#fenced.renew();
    await this.#endOwners(lost.filter((path) => !this.#released.has(pathFingerprint(path))));
  }

  async #endOwners(paths: readonly string[]): Promise<void> {
    const { regionLog, log, backend } = this.#context;
    const owners = new Set(paths.map((path) => this.#own.at(path)?.stat.ephemeralOwner ?? 0));
    const error = `${backend.name} has lost their ephemeral znodes, such as ${paths[0]}`;
    // One command ends as many sessions as it can.
    while (owners.size > 0) {
      log.warn({ error }, `expiring ${owners.size} sessions`);
      const sessions = [...owners];
      const { term } = regionLog.member;
      const expiry = { kind: "expire-sessions", sessions, term, isWhole: true } as const;
      await regionLog.append([regionLog.commandOf(expiry)]);
      for (const session of sessions) if (!regionLog.tree.session(session)) owners.delete(session);
      if (owners.size === sessions.length) throw new Error(`cannot end sessions yet: ${error}`);
    }
  }
}

/** The paths that a change may have deleted. A comparison shows only who has a path now. */
function pathsTaken({ revision, gone, nodes }: BackendChange): readonly string[] {
  if (revision > 0) return gone;
  const others = nodes.filter(({ owner, unreadable }) => owner !== "meridian" && !unreadable);
  return [...gone, ...others.map(({ path }) => path)];
}
