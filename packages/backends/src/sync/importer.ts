import { type Command, type Decided, type Loss, lossId, type Result } from "@meridian/tree";
import type { BackendChange, BackendNode } from "../backend.ts";
import type { KeptNodes } from "../kept-nodes.ts";
import { type OwnNodes, sealed } from "../own-nodes.ts";
import { commandsOf, type Imported, portionsOf, wholeOf } from "./import-commands.ts";
import type { LeaseLoss } from "./lease-loss.ts";
import type { LinkContext } from "./link-context.ts";

/** Maximum number, and approximate size, of unapplied commands in the log. */
const windowMax = 200;
const windowBytesMax = 2 * 1024 * 1024;
const sequencesMax = 500;
const versionMax = 2 ** 31 - 1;
/**
 * Maximum number of nodes that a standby may delete at once, provided that at least one node
 * remains.
 */
const deletionsMax = 10;
const smallBytesMax = windowBytesMax / windowMax;
const noData = new Uint8Array(0);

interface Step {
  readonly portion: readonly Imported[];
  readonly decided: Decided | undefined;
}

/** Imports the writes of a backend's native clients into the tree. */
export class Importer {
  readonly #context: LinkContext;
  readonly #own: OwnNodes;
  readonly #kept: KeptNodes;
  readonly #leases: LeaseLoss;

  constructor(context: LinkContext, own: OwnNodes, kept: KeptNodes, leases: LeaseLoss) {
    this.#leases = leases;
    this.#context = context;
    this.#own = own;
    this.#kept = kept;
  }

  /**
   * Applies the authority's changes in order. Nodes that the tree refuses are recorded in
   * `KeptNodes`. A change with revision 0 is the result of a comparison, not one transaction.
   */
  async follow(changes: readonly BackendChange[]): Promise<void> {
    await this.#leases.precede(changes);
    let window: Step[] = [];
    let bytes = 0;
    for (const change of changes) {
      for (const step of this.#stepsOf(change)) {
        window.push(step);
        for (const { node } of step.portion) bytes += node?.data.byteLength ?? 0;
        const isFull = window.length >= windowMax || bytes >= windowBytesMax;
        // For a tree-structured backend, the commands depend on which nodes exist.
        const mayRecur = change.revision > 0 || step.portion[0]?.node === undefined;
        if (!isFull && !(this.#own.backend.isTree && mayRecur)) continue;
        await this.#append(window);
        window = [];
        bytes = 0;
      }
    }
    await this.#append(window);
  }

  /**
   * Offers a standby's change to the authority. A value that conflicts with a change in the tree
   * goes to the journal, and the standby gets the tree's state instead. `untouched` is the number
   * of the standby's nodes outside this change.
   */
  async adopt(change: BackendChange, untouched: number): Promise<void> {
    const { backlog } = this.#context;
    const gone = change.gone.filter((path) => !this.#isSame({ path }));
    const nodes = change.nodes.filter((node) => {
      if (node.unreadable !== undefined) this.#kept.keep(node.path, node.unreadable, true);
      return node.unreadable === undefined;
    });
    // A standby that loses most of its nodes at once is being wiped, so its deletions are not
    // imported.
    const isCleared = gone.length > (untouched === 0 ? 1 : Math.max(untouched, deletionsMax));
    const wins = (item: Imported): boolean => this.#isAdoptable(item, isCleared);
    const isSame = (item: Imported): boolean => this.#isSame(item);
    const nodesMax = this.#own.backend.nodesMax / 4;
    for (const portion of portionsOf({ gone, nodes }, { nodesMax, isSame })) {
      const winners = portion.filter(wins);
      const losers = portion.filter((item) => !wins(item));
      losers.push(...(await this.#offer(winners)));
      await this.lose(losers, change.revision);
      for (const { path } of losers) backlog.add(path);
    }
  }

  /** Journals the values written by the backend's clients that the tree's state overwrites. */
  async lose(items: readonly Imported[], revision: number): Promise<void> {
    const { regionLog, random } = this.#context;
    const { cluster: region, clock } = regionLog.member;
    const ms = Math.floor(clock.wallMs());
    const losses = items.flatMap(({ path, node }): Loss[] => {
      const own = this.#own.at(path);
      // No client made this change: the leader's lease has expired in the backend, or has outlived
      // its session in the tree.
      const isOfLease = this.#own.isLeased(path) && node === undefined;
      if (isOfLease || (node?.owner === "meridian" && own === undefined)) return [];
      // Revisions repeat across backends, and across restores of one backend.
      const id = lossId(`${path} ${random()}`, region, node?.revision ?? revision);
      const lostTo = { ms: own?.stat.mtimeMs ?? ms, counter: 0, region };
      const reason = own === undefined ? "deletion" : "later write";
      const what = node === undefined ? { data: noData, isDeletion: true } : { data: node.data };
      return [{ id, path, ...what, stamp: { ms, counter: 0, region }, reason, lostTo }];
    });
    await this.#journal(losses);
  }

  /** Journals the tree's values that these nodes of a new authority are about to overwrite. */
  async loseOwn(nodes: readonly BackendNode[]): Promise<void> {
    const { regionLog, random } = this.#context;
    const { cluster: region, clock } = regionLog.member;
    const lostTo = { ms: Math.floor(clock.wallMs()), counter: 0, region };
    const losses = nodes.flatMap((node): Loss[] => {
      const { path } = node;
      const own = node.unreadable === undefined ? this.#own.at(path) : undefined;
      if (own === undefined || Buffer.compare(own.data, node.data) === 0) return [];
      const { data, stat } = own;
      // A mere parent has no value to lose.
      if (this.#own.backend.isTree && data.byteLength === 0 && stat.version === 0) return [];
      const id = lossId(`${path} ${random()}`, region, stat.mzxid);
      const stamp = { ms: stat.mtimeMs, counter: 0, region };
      return [{ id, path, data, stamp, reason: "later write", lostTo }];
    });
    await this.#journal(losses);
  }

  async #journal(losses: readonly Loss[]): Promise<void> {
    const { regionLog, memory } = this.#context;
    const window: Promise<unknown>[] = [];
    for (const [place, loss] of losses.entries()) {
      const operation = { kind: "settle", settlements: [], losses: [loss] } as const;
      const appended = regionLog.append([regionLog.commandOf(operation)]);
      window.push(appended);
      const isLast = place === losses.length - 1 || loss.data.byteLength > smallBytesMax;
      if (isLast || window.length === windowMax) await Promise.all(window.splice(0));
    }
    memory.lost += losses.length;
  }

  /** Records in the log how far the tree has imported the authority's history. */
  async mark(revision: number, sequences: Decided["sequences"]): Promise<void> {
    for (let from = 0; from === 0 || from < sequences.length; from += sequencesMax) {
      const decided = this.#position(revision, sequences.slice(from, from + sequencesMax));
      await this.#append([{ portion: [], decided }]);
    }
  }

  #position(revision: number, sequences: Decided["sequences"]): Decided {
    const { root, memory } = this.#context;
    return { root: root.plan.name, number: memory.number, revision, sequences };
  }

  #stepsOf({ revision, gone, nodes, sequences = [] }: BackendChange): readonly Step[] {
    const { backlog } = this.#context;
    const held = nodes.filter(({ path }) => this.#own.backend.holds(path));
    const shown = held.map((node) =>
      node.unreadable ? this.#sealed(node, node.unreadable) : node,
    );
    const wanted = shown.filter(({ path, owner }) => {
      const isLeftOver = owner === "meridian" && !this.#own.isLeased(path);
      if (isLeftOver) backlog.add(path);
      else backlog.delete(path);
      return !isLeftOver;
    });
    const isOrdered = ({ path }: BackendNode): boolean => revision === 0 && !this.#own.at(path);
    const change = {
      revision,
      gone: gone.filter((path) => this.#own.backend.holds(path)),
      nodes: wanted,
    };
    const whole = this.#own.backend.isTree ? undefined : wholeOf(change);
    const portions = whole ?? portionsOf(change, { isOrdered });
    if (portions.length === 0 && sequences.length > 0) portions.push([]);
    return portions.map((portion, place) => {
      const isLast = place === portions.length - 1;
      return {
        portion,
        decided: isLast ? this.#position(revision, sequences) : this.#position(0, []),
      };
    });
  }

  /**
   * Returns a placeholder for a node that the tree cannot store. It keeps the name, so that queues
   * still see the node, and has an ACL that denies all access, so that a stale value is never
   * mistaken for the current one.
   */
  #sealed(node: BackendNode, unreadable: string): BackendNode {
    const isAccessOnly = this.#own.at(node.path) !== undefined;
    return { ...node, data: noData, access: sealed, isAccessOnly, unreadable };
  }

  async #append(steps: readonly Step[]): Promise<void> {
    const { regionLog } = this.#context;
    const groups = steps.map((step) => this.#commandsOf(step, false));
    const applied = await regionLog.append(groups.flat(), this.#context);
    let first = 0;
    const refusals = groups.map(({ length }) => {
      first += length;
      return refusalOf(applied.slice(first - length, first).map(({ result }) => result));
    });
    for (const [place, { portion }] of steps.entries()) {
      const refusal = refusals[place];
      if (refusal !== undefined) await this.#retry(portion, refusal.message);
      for (const { path, node } of refusal === undefined ? portion : []) {
        if (node?.unreadable === undefined) this.#kept.forget(path);
        else this.#kept.keep(path, node.unreadable, this.#own.backend.isTree);
      }
    }
  }

  /** Isolates the node that caused the tree to refuse a command. */
  async #retry(portion: readonly Imported[], message: string): Promise<void> {
    const decided = this.#position(0, []);
    const [first] = portion;
    if (first === undefined) return;
    const { path, node } = first;
    if (portion.length > 1) {
      const half = Math.ceil(portion.length / 2);
      await this.#append([{ portion: portion.slice(0, half), decided }]);
      await this.#append([{ portion: portion.slice(half), decided }]);
    } else if (node === undefined) {
      // The node is kept because it has descendants that the backend does not have.
      this.#context.backlog.add(path);
    } else if (node.unreadable === undefined) {
      const placeholder = this.#sealed(node, `was rejected: ${message}`);
      await this.#append([{ portion: [{ path, node: placeholder }], decided }]);
    } else this.#kept.keep(path, node.unreadable);
  }

  #commandsOf({ portion, decided }: Step, isGuarded: boolean): readonly Command[] {
    const { regionLog } = this.#context;
    const { openings, write, access } = commandsOf(this.#own, portion, isGuarded);
    for (const opening of openings) regionLog.member.touch(opening.session);
    const session = (write.kind === "multi" ? openings[0]?.session : undefined) ?? 0;
    const versions = portion.flatMap(({ path, node: { version = 0 } = {} }) => {
      return version > 0 && version <= versionMax ? [{ path, version }] : [];
    });
    return [
      ...openings.map((opening) => regionLog.commandOf(opening)),
      { ...regionLog.commandOf(write), session, decided: decided && { ...decided, versions } },
      ...access.map((operation) => regionLog.commandOf(operation)),
    ];
  }

  #isSame({ path, node }: Imported): boolean {
    return !this.#own.backend.holds(path) || this.#own.isSame(path, node);
  }

  #isAdoptable({ path, node }: Imported, isCleared: boolean): boolean {
    const owner = this.#own.ownerOf(this.#own.at(path));
    // A node is deleted when its owner ends, regardless of what was written to it.
    if (owner === "native" && node === undefined) return true;
    if (isCleared && node === undefined) return false;
    return owner !== "meridian" && node?.owner !== "meridian" && !this.#context.backlog.has(path);
  }

  /** Submits nodes in the same way as a client's write, and returns those that are refused. */
  async #offer(portion: readonly Imported[]): Promise<readonly Imported[]> {
    if (portion.length === 0) return [];
    const { backlog } = this.#context;
    const results = await this.#decide(this.#commandsOf({ portion, decided: undefined }, true));
    const refusal = refusalOf(results);
    if (refusal?.code === "UNKNOWN") throw new Error(refusal.message);
    if (refusal !== undefined && portion.length === 1) return portion;
    const refused: Imported[] = [];
    for (const item of portion) {
      if (refusal !== undefined) refused.push(...(await this.#offer([item])));
      else if (this.#own.isSame(item.path, item.node)) backlog.delete(item.path);
    }
    return refused;
  }

  async #decide(commands: readonly Command[]): Promise<readonly Result[]> {
    const { root, backend, regionLog, gate, guard, memory } = this.#context;
    if (root.record.authority === backend.name) {
      return (await regionLog.append(commands)).map(({ result }) => result);
    }
    const results: Result[] = [];
    memory.isOffering = true;
    try {
      for (const command of commands) results.push(await guard(gate.submit(command)));
      return results;
    } finally {
      memory.isOffering = false;
    }
  }
}

function refusalOf(results: readonly Result[]): Extract<Result, { kind: "failed" }> | undefined {
  return results.find((result) => result.kind === "failed");
}
