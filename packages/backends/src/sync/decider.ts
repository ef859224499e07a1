import { type Applied, type Decided, hasValueIn, parentOf } from "@meridian/tree";
import { type Committed, RefusedNodesError } from "../backend.ts";
import type { Offer } from "../gate/offer.ts";
import { pathFingerprint } from "../kept-nodes.ts";
import type { Proposed } from "./batch.ts";
import { absorb, type ConnectedBackend } from "./connected-backend.ts";
import { decisionOf, idleOf, transactionOf, withNumbers } from "./decision.ts";
import { encodePending } from "./pending-commands.ts";
import { sequenceOf, writeBehind } from "./write-behind.ts";

/**
 * Maximum number of attempts for a write that keeps conflicting with the backend's native clients.
 */
const conflictsMax = 200;

/**
 * Routes the writes of Meridian's clients through the authoritative backend, which decides whether
 * they commit. Each write is first dry-run against the tree. The backend commits the resulting
 * changes, provided that the nodes that were read are unchanged. Only then is the write logged,
 * after the changes that preceded it in the backend.
 */
export class Decider {
  readonly #connected: ConnectedBackend;
  /** Whether the tree has everything that the backend had when the current offers were claimed. */
  #isCurrent = false;
  /**
   * Maximum number of offers in a transaction. After a refusal offers are sent one at a time, to
   * isolate the one that was refused.
   */
  #offersMax = Infinity;

  constructor(connected: ConnectedBackend) {
    this.#connected = connected;
  }

  /** Decides the currently waiting offers. Returns false if there are none. */
  async decide(): Promise<boolean> {
    const { gate, root, regionLog, backlog, guard } = this.#connected.context;
    const offers = gate.claim(root);
    if (offers.length === 0) return false;
    this.#isCurrent = false;
    this.#offersMax = Infinity;
    const open = (): readonly Offer[] => offers.filter(({ isResolved }) => !isResolved);
    try {
      await guard(regionLog.settled());
      while (backlog.size > 0) await writeBehind(this.#connected);
      while (!root.isChanging && open().length > 0) await this.#admit(open());
    } finally {
      gate.unclaim(root, offers);
    }
    return true;
  }

  /** Rejects the first offer if it costs too much: once the backend has it, the tree must too. */
  async #admit(offers: readonly Offer[]): Promise<void> {
    const { gate, regionLog } = this.#connected.context;
    for (const [place, offer] of offers.entries()) {
      const refusal = regionLog.member.refuseCost(offer.command);
      if (refusal === undefined) continue;
      if (place > 0) return await this.#round(offers.slice(0, place));
      const { code = "QUOTA_EXCEEDED", message } = refusal;
      return await gate.reject([offer], { code, message });
    }
    await this.#round(offers);
  }

  async #round(offers: readonly Offer[]): Promise<void> {
    const { own, context } = this.#connected;
    // The result of a read or a failed write is valid only if the tree is up to date.
    const idle = this.#isCurrent ? idleOf(own, offers) : [];
    if (idle.length > 0) {
      const commands = idle.map(({ command }) => command);
      await context.gate.resolve(idle, commands);
      return;
    }
    const decision = decisionOf(this.#connected, offers, this.#offersMax);
    if ("offer" in decision) await context.gate.reject([decision.offer], decision.rejection);
    else if (decision.batch.length > 0) await this.#commit(decision.batch);
    else await this.#catchUp();
  }

  async #catchUp(): Promise<void> {
    await absorb(this.#connected, await this.#connected.fenced.sync());
    this.#isCurrent = true;
  }

  async #commit(batch: readonly Proposed[]): Promise<void> {
    const { fenced, context, own } = this.#connected;
    const { gate, memory, backend } = context;
    const offers = batch.map(({ offer }) => offer);
    const number = memory.number + 1;
    let committed: Committed | undefined;
    await this.#raiseSequences(batch);
    for (const offer of offers) offer.sentIn = number;
    try {
      const pending = encodePending(batch);
      const transaction = transactionOf(batch);
      const paths = transaction.writes
        .filter((it) => it.kind === "delete" || typeof it.owner !== "object")
        .map(({ path }) => path);
      const released = paths.filter((path) => own.isLeased(path)).map(pathFingerprint);
      committed = await fenced.commit(transaction, 0, { number, pending, released });
    } catch (error) {
      if (!(error instanceof RefusedNodesError)) throw error;
      for (const offer of offers) offer.sentIn = 0;
      if (batch.length > 1) this.#offersMax = 1;
      const message = `${backend.name}: ${error.paths[0] ?? "the write"} ${error.message}`;
      return await gate.reject(batch.length > 1 ? [] : offers, { code: error.code, message });
    }
    if (committed !== undefined) return await this.#apply(batch, committed, number);
    for (const offer of offers) {
      offer.sentIn = 0;
      offer.conflicts = offer.conflicts + 1;
    }
    const message =
      "the write keeps conflicting with concurrent " + `writes by clients of ${backend.name}`;
    const starved = offers.slice(0, 1).filter(({ conflicts }) => conflicts >= conflictsMax);
    await gate.reject(starved, { code: "UNKNOWN", message });
    await this.#catchUp();
  }

  async #apply(batch: readonly Proposed[], committed: Committed, number: number): Promise<void> {
    const { context, kept } = this.#connected;
    const { gate, root, memory } = context;
    const { revision, before, numbered = new Map<string, string>() } = committed;
    await this.#connected.importer.follow(before);
    const sequences = [...numbered.values()].map((path) => {
      return { path: parentOf(path), next: (sequenceOf(path) ?? 0) + 1 };
    });
    const earlier: Decided = { root: root.plan.name, number: 0, revision: 0, sequences: [] };
    const last = { ...earlier, number, revision, sequences };
    const commands = batch.map((proposed, place) => {
      const decided = place === batch.length - 1 ? last : earlier;
      return { ...withNumbers(proposed, numbered), decided };
    });
    const offers = batch.map(({ offer }) => offer);
    memory.number = number;
    const applied = await gate.resolve(offers, commands, context);
    const written = batch.flatMap(({ writes }) => writes.map(({ path }) => path));
    for (const path of written) kept.forget(path);
    this.#check(applied, new Set([...written, ...numbered.values()]));
    this.#isCurrent = true;
  }

  /**
   * Verifies the applied writes, because a quota or an access rule may have changed since the dry
   * run.
   */
  #check(applied: readonly Applied[], written: ReadonlySet<string>): void {
    const { backend } = this.#connected.context;
    for (const { result, transactions } of applied) {
      const changes = transactions.flatMap((transaction) => transaction.changes);
      const other = changes.find((change) => {
        return !written.has(change.path) && hasValueIn(change) && backend.holds(change.path);
      });
      const fault = result.kind === "failed" ? result.message : other && `${other.path} changed`;
      if (fault !== undefined)
        throw new Error(`the tree failed to apply a write that the backend accepted: ${fault}`);
    }
  }

  /**
   * Advances the backend's sequence counters where the tree is ahead, so that sequence numbers
   * never decrease.
   */
  async #raiseSequences(batch: readonly Proposed[]): Promise<void> {
    const { own, fenced } = this.#connected;
    const writes = batch.flatMap((proposed) => proposed.writes);
    const numbered = writes.filter((write) => write.kind === "put" && write.unnumbered);
    for (const parent of new Set(numbered.map(({ path }) => parentOf(path)))) {
      await fenced.raiseSequence(parent, own.tree.nextSequence(parent)).catch((error: unknown) => {
        // No child has such a number: copying it would have raised the counter or been refused.
        if (!(error instanceof RefusedNodesError)) throw error;
      });
    }
  }
}
