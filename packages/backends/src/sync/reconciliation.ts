import { inTurn } from "@meridian/serving";
import type { BackendNode } from "../backend.ts";
import { type MergeBase, mergeBase } from "./merge-base.ts";
import { BackendComparison } from "./comparison.ts";
import type { ConnectedBackend } from "./connected-backend.ts";
import type { Claim } from "./fenced-backend.ts";
import { replayMissed, reportGap } from "./missed-changes.ts";
import { doubtOutside } from "./outside-nodes.ts";
import { answerLost, isRecognized, missingCommands } from "./pending-commands.ts";

/** Maximum number of paths scanned before yielding to the event loop. */
const sliceMax = 1_000;

/**
 * Compares all nodes of a newly claimed backend with the tree. Where the backend wins, the tree is
 * updated; where the tree wins, the node is added to the backlog. Returns the number of nodes in
 * the backend.
 */
export async function reconcile(connected: ConnectedBackend, found: Claim): Promise<number> {
  const { context, fenced, importer } = connected;
  const { root, memory } = context;
  const shared = mergeBase(context, found);
  const decides = shared.rule === "decides";
  if (decides) memory.number = found.note.number ?? 0;
  const finishLast = (): Promise<void> => finishLastTransaction(connected, found);
  const hasGap = decides && !(await replayMissed(connected, shared, finishLast));
  const base = mergeBase(context, found);
  fenced.index = base.index;
  const run = new Reconciliation(connected, base);
  for await (const nodes of fenced.readAll()) await run.compare(nodes);
  await run.finish();
  await run.findOutside();
  if (hasGap) await reportGap(connected, shared);
  if (decides) fenced.epoch = root.record.epoch;
  if (run.sequences.length > 0 && base.rule !== "merge")
    await importer.mark(fenced.position, run.sequences);
  return run.count;
}

/** Appends the backend's last committed transaction to the log, if it is missing. */
async function finishLastTransaction(
  { context, fenced, own, importer }: ConnectedBackend,
  { note }: Claim,
): Promise<void> {
  const { gate, root, regionLog } = context;
  const { number = 0, written } = note;
  const sent = gate.waitingFor(root, Infinity).filter(({ sentIn }) => sentIn > 0);
  const lost = sent.filter(({ sentIn, command }) => sentIn <= number && !isRecognized(command));
  for (const offer of sent) offer.sentIn = 0;
  await gate.reject(lost, answerLost);
  const commands = missingCommands(regionLog, note);
  if (commands.length === 0) return;
  // A lock contender must see the contenders that queued before it.
  const earlier: BackendNode[] = [];
  for await (const nodes of fenced.readAll()) {
    earlier.push(...nodes.filter((node) => node.created < written && !own.at(node.path)));
  }
  await importer.follow([{ revision: 0, gone: [], nodes: earlier }]);
  const decided = { root: root.plan.name, number, revision: written, sequences: [] };
  const marked = commands.map((command) => ({ ...command, decided }));
  await regionLog.append(marked, context);
}

class Reconciliation {
  readonly #connected: ConnectedBackend;
  readonly #base: MergeBase;
  readonly #comparison: BackendComparison;
  readonly #compared = new Set<string>();
  /** Nodes to import last, so that they enter the tree in creation order. */
  readonly #theirs: BackendNode[] = [];
  readonly #gone: string[] = [];
  /** Nodes to delete in the backend, parents first. */
  readonly #deleted: string[] = [];
  /** Owned nodes to copy to the backend. */
  readonly #queued: string[] = [];
  /** Number of backend nodes that its native clients have not modified. */
  #untouched = 0;
  #scanned = 0;
  readonly #sequences: { readonly path: string; readonly next: number }[] = [];

  constructor(connected: ConnectedBackend, base: MergeBase) {
    const { own, context, kept } = connected;
    this.#connected = connected;
    this.#base = base;
    this.#comparison = new BackendComparison(own, base, context.backlog, kept);
  }

  get count(): number {
    return this.#compared.size;
  }

  /** The sequence counters for which the backend is ahead of the tree. */
  get sequences(): readonly { readonly path: string; readonly next: number }[] {
    const { tree } = this.#connected.own;
    return this.#sequences.filter(({ path, next }) => next > tree.nextSequence(path));
  }

  /** Compares a batch of the backend's nodes. */
  async compare(nodes: readonly BackendNode[]): Promise<void> {
    const { own, kept, importer } = this.#connected;
    const lost: BackendNode[] = [];
    for (const node of nodes) {
      const { path, nextSequence: next = 0, unreadable } = node;
      if (next > 0) this.#sequences.push({ path, next });
      if (!own.backend.holds(path)) continue;
      this.#compared.add(path);
      if (unreadable !== undefined) kept.keep(path, unreadable, true);
      const verdict = unreadable === undefined ? this.#comparison.present(node) : "theirs";
      if (verdict === "same" || verdict === "ours") this.#untouched += 1;
      if (verdict === "anew") this.#gone.push(path);
      if (verdict === "conflict") lost.push(node);
      if (verdict === "theirs" || verdict === "anew") this.#theirs.push(node);
      else if (verdict !== "same") this.#writeBack(path);
    }
    const losses = lost.map((node) => ({ path: node.path, node }));
    await importer.lose(losses, 0);
  }

  /** Resolves the nodes that only the tree has, and imports the remaining nodes. */
  async finish(): Promise<void> {
    const { own, importer, context, fenced } = this.#connected;
    const { backlog } = context;
    const lost: { readonly path: string }[] = [];
    for (const path of this.#deleted.toReversed()) backlog.add(path);
    for (const path of own.paths()) {
      if (this.#isSliceOver()) await this.#yield();
      const verdict = this.#compared.has(path) ? "same" : this.#comparison.absent(path);
      if (verdict === "conflict") lost.push({ path });
      if (verdict === "theirs") this.#gone.push(path);
      else if (verdict !== "same") this.#writeBack(path);
    }
    const createdAt = (path: string): number => own.at(path)?.stat.czxid ?? 0;
    for (const path of this.#queued.sort((a, b) => createdAt(a) - createdAt(b))) backlog.add(path);
    await fenced.confirmGone(this.#gone.filter((path) => !this.#compared.has(path)));
    await importer.lose(lost, fenced.position);
    const change = { revision: 0, gone: this.#gone, nodes: this.#theirs };
    if (this.#base.rule === "merge") return await importer.adopt(change, this.#untouched);
    if (this.#base.rule === "first") await importer.loseOwn(this.#theirs);
    await this.#raiseRevisions();
    await importer.follow([change]);
  }

  /** Finds the nodes of the root's first backend for which this one has no key. */
  async findOutside(): Promise<void> {
    const { own, context, kept } = this.#connected;
    const [first] = context.root.plan.backends;
    if (first === own.backend) return;
    for (const path of own.paths(first)) {
      if (this.#isSliceOver()) await this.#yield();
      if (!own.backend.holds(path)) doubtOutside(context, kept, path);
    }
  }

  #isSliceOver(): boolean {
    this.#scanned += 1;
    return this.#scanned % sliceMax === 0;
  }

  #yield(): Promise<void> {
    const { clock } = this.#connected.context.regionLog.member;
    return new Promise((resolve) => inTurn(clock, resolve));
  }

  /** Makes doors show the imported nodes at revisions above those that the backend has shown. */
  async #raiseRevisions(): Promise<void> {
    const { regionLog } = this.#connected.context;
    if (this.#theirs.length === 0) return;
    const above = this.#theirs.reduce((max, { revision }) => Math.max(max, revision), 0);
    await regionLog.append([regionLog.commandOf({ kind: "raise-revisions", above })]);
  }

  #writeBack(path: string): void {
    const { own, context } = this.#connected;
    const node = own.at(path);
    if (node === undefined) this.#deleted.push(path);
    else if (own.ownerOf(node) === "meridian") this.#queued.push(path);
    else context.backlog.add(path);
  }
}
