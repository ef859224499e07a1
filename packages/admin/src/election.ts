import { type IMembership, type IStandForElectionResponse, MeridianError } from "@meridian/wire";

/** Options for `ElectionRequest`. */
export interface ElectionOptions {
  readonly cluster: string;
  /** Fetches the membership as seen by each reachable member. */
  readonly look: () => Promise<readonly IMembership[]>;
  /** Asks a member to campaign. Rejects if it refuses. */
  readonly stand: (node: string, deadlineMs: number) => Promise<IStandForElectionResponse>;
  /** How long to wait for the group to elect a leader on its own. */
  readonly graceMs: number;
  /** Monotonic time in milliseconds. */
  readonly nowMs: () => number;
}

/** Deadline for one voter's campaign, which normally ends after about two election timeouts. */
const standMs = 15_000;

/**
 * A manual election, needed when leadership is pinned to a voter group that is down and the other
 * voters may not campaign on their own. Each remaining voter is asked to campaign in turn,
 * witnesses last. If only a witness has the tail of the log, the witness leads briefly, replicates
 * the tail and steps down, so that a voter with data can win.
 */
export class ElectionRequest {
  readonly #options: ElectionOptions;
  #missedAtMs: number | undefined;
  #elected = "";
  /**
   * The voter group that leadership is pinned to, or "" if leadership is not pinned or a leader
   * exists.
   */
  #holder = "";
  /** Why each node's campaign failed. */
  readonly #refusals = new Map<string, string>();

  constructor(options: ElectionOptions) {
    this.#options = options;
  }

  /** Winner of the last manual election, or "" if there was none. */
  get elected(): string {
    return this.#elected;
  }

  /**
   * Handles a refused attempt, and starts an election once the group has been leaderless for
   * `graceMs`. Returns the new leader, or "" if none was elected.
   */
  async after({ code }: MeridianError, untilMs: number): Promise<string> {
    if (code !== "CHANGE_EARLY") return await this.#missed(untilMs);
    // Only a live leader returns CHANGE_EARLY.
    this.#missedAtMs = undefined;
    this.#holder = "";
    return "";
  }

  /**
   * Returns the error to report at the deadline: the reason that the last election failed, if any,
   * or else `refusal`.
   */
  explained(refusal: MeridianError): MeridianError {
    if (this.#holder === "") return refusal;
    const none = "no voter in another site is reachable";
    const why = `no voter in another site was elected: ${[...this.#refusals.values()].join("; ")}`;
    const outcome = this.#refusals.size === 0 ? none : why;
    const held = `leadership is held by site ${this.#holder}`;
    const message = `${this.#options.cluster}: no leader; ${held}, and ${outcome}`;
    return new MeridianError("NOT_LEADER", message, { cause: refusal });
  }

  async #missed(untilMs: number): Promise<string> {
    const { nowMs, graceMs, look } = this.#options;
    this.#missedAtMs ??= nowMs();
    if (nowMs() - this.#missedAtMs < graceMs) return "";
    const told = await look();
    const isLed = told.some(({ leader }) => leader !== "");
    this.#holder = isLed ? "" : (told.find(({ heldBy }) => heldBy !== "")?.heldBy ?? "");
    if (this.#holder === "") return "";
    for (const node of standIns(told)) {
      if (nowMs() >= untilMs) break;
      // A campaign is awaited beyond the deadline. It could otherwise win after a reported failure.
      const leader = await this.#ask(node);
      if (leader === "") continue;
      this.#missedAtMs = undefined;
      this.#holder = "";
      this.#refusals.clear();
      this.#elected = leader;
      return leader;
    }
    return "";
  }

  /** Asks `node` to campaign. Returns the new leader, or "" on failure. */
  async #ask(node: string): Promise<string> {
    try {
      return (await this.#options.stand(node, standMs)).leader;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const { code, description } = error;
      // An earlier refusal says more than a timeout.
      if (code === "DEADLINE" && this.#refusals.has(node)) return "";
      const text = description.startsWith(node) ? description : `${node}: ${description}`;
      this.#refusals.set(node, text);
      return "";
    }
  }
}

/**
 * Returns the voters that report that leadership is pinned to another group, with witnesses last.
 */
function standIns(told: readonly IMembership[]): readonly string[] {
  const held = told.flatMap(({ toldBy, heldBy, members }) => {
    const own = members.find(({ node }) => node === toldBy);
    if (heldBy === "" || own === undefined || own.group === heldBy) return [];
    return own.standing === "voter" || own.standing === "witness" ? [own] : [];
  });
  held.sort((a, b) => Number(a.standing === "witness") - Number(b.standing === "witness"));
  return [...new Set(held.map(({ node }) => node))];
}
