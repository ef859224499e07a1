import { type Clock, encodeCommand, sleep } from "@meridian/serving";
import type { Applied, Command, Operation, Tree } from "@meridian/tree";

/** The parts of a member that the leader's backends use. */
export interface LeadingMember {
  readonly cluster: string;
  readonly incarnation: number;
  readonly term: number;
  readonly clock: Clock;
  readonly tree: () => Tree;
  readonly lastIndex: () => number;
  /** Appends commands atomically, and returns the index of the first. */
  readonly propose: (commands: readonly Uint8Array[]) => number | undefined;
  /** The refusal that a write would get for its cost, if it were proposed now. */
  readonly refuseCost: (command: Command) => Extract<Operation, { kind: "refuse" }> | undefined;
  readonly touch: (session: number) => void;
}

interface Awaited {
  readonly author: object | undefined;
  readonly done: (applied: Applied) => void;
}

/**
 * Imports run as a superuser, since the backend has already authorized its native clients' writes.
 */
const identities = ["super:backend"];
const retryMs = 20;
/**
 * Maximum number of attempts to propose. By then, a full log or a leadership transfer has cleared,
 * or the term has ended.
 */
const triesMax = 500;

/** The region's log for one term, with promises for the outcomes of the leader's own proposals. */
export class RegionLog {
  readonly member: LeadingMember;
  readonly #awaited = new Map<number, Awaited>();
  #settling: { readonly index: number; readonly done: () => void }[] = [];
  readonly #rejections = new Set<(error: Error) => void>();
  #isStopped = false;

  constructor(member: LeadingMember) {
    this.member = member;
  }

  get tree(): Tree {
    return this.member.tree();
  }

  /** Wraps an operation in a command issued by the leader itself. */
  commandOf(operation: Operation): Command {
    const timeMs = Math.floor(this.member.clock.wallMs());
    return { session: 0, sequence: 0, acknowledged: 0, timeMs, identities, operation };
  }

  /**
   * Appends commands, and resolves when they are applied. `onApplied` returns `author` for them.
   * @throws {Error} if the term ends first.
   */
  async append(commands: readonly Command[], author?: object): Promise<readonly Applied[]> {
    if (commands.length === 0) return [];
    const encoded = commands.map(encodeCommand);
    for (let tries = 0; tries < triesMax && !this.#isStopped; tries += 1) {
      const first = this.member.propose(encoded);
      if (first !== undefined) {
        return await Promise.all(encoded.map((_, at) => this.outcomeAt(first + at, author)));
      }
      await sleep(this.member.clock, retryMs);
    }
    throw new Error("the region is not accepting writes");
  }

  /** Resolves when the entry that was just proposed at an index is applied. */
  outcomeAt(index: number, author?: object): Promise<Applied> {
    return this.#until((done) => this.#awaited.set(index, { author, done }));
  }

  /** Resolves when all entries currently in the log are applied. */
  async settled(): Promise<void> {
    const index = this.member.lastIndex();
    if (this.tree.appliedIndex >= index) return;
    await this.#until<undefined>((done) => {
      this.#settling.push({ index, done: () => done(undefined) });
    });
  }

  /** Records an applied entry, and returns its author. */
  onApplied(index: number, applied: Applied): object | undefined {
    const awaited = this.#awaited.get(index);
    this.#awaited.delete(index);
    awaited?.done(applied);
    return awaited?.author;
  }

  onTurnEnd(): void {
    if (this.#settling.length === 0) return;
    const { appliedIndex } = this.tree;
    for (const { index, done } of this.#settling) if (index <= appliedIndex) done();
    this.#settling = this.#settling.filter(({ index }) => index > appliedIndex);
  }

  /** Called when the term has ended. */
  stop(): void {
    this.#isStopped = true;
    for (const reject of this.#rejections) reject(termEnded());
  }

  #until<Value>(begin: (done: (value: Value) => void) => void): Promise<Value> {
    if (this.#isStopped) return Promise.reject(termEnded());
    return new Promise((resolve, reject) => {
      this.#rejections.add(reject);
      begin((value) => {
        this.#rejections.delete(reject);
        resolve(value);
      });
    });
  }
}

function termEnded(): Error {
  return new Error("this node is no longer the leader of the region");
}
