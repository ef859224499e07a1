import type { GroupMemberOptions } from "@meridian/replica";
import type { Part } from "@meridian/replica/harness";
import type { Applied, Change } from "@meridian/tree";

/** A committed change, with what it has replaced. */
export interface Committed {
  readonly change: Change;
  readonly text: string;
  /** The znode's text before the change, or undefined if it is new. */
  readonly before: string | undefined;
  /** Whether an operator has made it, or the end of the znode's session. */
  readonly isExcused: boolean;
}

/** The name of the znode that an operator writes in each of its transactions. */
export const operatorMark = "operator";

/** What the clusters commit, in order and once each. It is the truth that clients are held to. */
export class Commits {
  readonly #nodes = new Map<string, Change>();
  readonly #indexes = new Map<string, number>();
  readonly #endedSessions = new Set<number>();
  readonly #judges: ((committed: Committed) => void)[] = [];
  #failure: Error | undefined;

  /** Follows a new life of a member. */
  watch({ place: { cluster } }: GroupMemberOptions, { member }: Part): void {
    member.replica.listen({
      onApplied: (index, applied) => {
        try {
          this.#take(cluster, index, applied);
        } catch (error) {
          // Thrown here, it would end the member and not the run.
          this.#failure ??= error as Error;
        }
      },
    });
  }

  /** Passes every later change to `judge`, which throws if it breaks a promise. */
  judgeBy(judge: (committed: Committed) => void): void {
    this.#judges.push(judge);
  }

  /** Throws what a judge has found. */
  look(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  at(path: string): Change | undefined {
    return this.#nodes.get(path);
  }

  /** The last changes of the znodes below a path, children before their parents. */
  below(path: string): readonly Change[] {
    const found = [...this.#nodes.values()].filter((it) => it.path.startsWith(`${path}/`));
    return found.toSorted((a, b) => (a.path < b.path ? 1 : -1));
  }

  #take(cluster: string, index: number, { transactions, endedSessions }: Applied): void {
    for (const session of endedSessions) this.#endedSessions.add(session);
    const changes = transactions.flatMap((it) => (it.origin === cluster ? it.changes : []));
    if (changes.length === 0 || index <= (this.#indexes.get(cluster) ?? 0)) return;
    this.#indexes.set(cluster, index);
    const isOperators = changes.some(({ path }) => path.endsWith(`/${operatorMark}`));
    for (const change of changes) {
      const known = this.#nodes.get(change.path);
      if (change.kind === "deleted") this.#nodes.delete(change.path);
      else this.#nodes.set(change.path, { ...change, data: Buffer.from(change.data) });
      const isExcused = isOperators || this.#endedSessions.has(change.stat.ephemeralOwner);
      const committed = { change, text: textOf(change), before: known && textOf(known), isExcused };
      for (const judge of this.#judges) judge(committed);
    }
  }
}

function textOf({ data }: Change): string {
  return Buffer.from(data).toString();
}
