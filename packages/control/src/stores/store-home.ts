import {
  type AttachedBackend,
  depths,
  type Pipeline,
  type Settlement,
  sleep,
  type Writes,
} from "@meridian/serving";
import {
  compactionRecords,
  type ContentPart,
  contentIdOf,
  faultOfOrder,
  isWithin,
  shell,
  type StoreRecord,
  storeMark,
  storesPath,
  switchMark,
  type Tree,
} from "@meridian/tree";
import {
  blocked,
  type Encodable,
  type ICheckProgress,
  type IRestoreCheck,
  type IRestoreStoreRequest,
  type IStorePart,
  type IStoreStep,
  type IStoreWorkResponse,
  MeridianError,
} from "@meridian/wire";
import { refused } from "../platform/move-refusal.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import { hasDataAlready } from "./store-edits.ts";
import { contentIn } from "./store-parts.ts";
import { refuseWiderAccess } from "./store-authentication.ts";

/** How long a step waits for the table that it was sent under. */
const tableMs = 4_000;
const pollMs = 10;
/** How long one call goes on replacing content. */
const advanceMs = 2_000;

/** The size of a store's next content so far. `quotaBytes` is that of a new store, or 0. */
interface Filled extends Pick<ICheckProgress, "root" | "quotaBytes" | "bytes" | "nodes"> {
  readonly name: string;
}

/** Takes the steps on a store's content, in the cluster that owns its root. See `stepStore`. */
export class StoreHome {
  readonly #context: PlatformContext;
  readonly #writes: Writes;
  readonly #settlement: Settlement;

  constructor(context: PlatformContext, { writes, settlement }: Pipeline) {
    this.#settlement = settlement;
    this.#context = context;
    this.#writes = writes;
  }

  /** @throws {MeridianError} BAD_VERSION if the store's record no longer asks for the step. */
  async take(step: IStoreStep): Promise<Encodable<IStoreWorkResponse>> {
    const { root, action, id, part } = step;
    const record = await this.#recordFor(step);
    if (step.isDeletion || record.state === "deleting") this.#refuseStandby(record);
    if (action === "prepare") return { isEmpty: await this.#prepare(record) };
    if (action === "fill" && part !== undefined) await this.#fill(record, step, part);
    if (action === "check" && id !== "" && !step.acceptOpen) this.#refuseOpening(record, "end");
    if (action === "advance") await this.#advance(record, id);
    const { stores } = this.#context.member.tree;
    const { progress, nodeCount: nodesLeft } = stores.incoming.get(root) ?? {};
    // A region with local strict reads may serve the old content until its lease ends.
    if (progress?.phase === "done") await this.#settlement.wait([[root, depths.subtree]]);
    return { parts: progress?.parts, phase: progress?.phase, nodesLeft };
  }

  /**
   * Runs the checks of `take` for a step of a dry run, and changes nothing.
   * @throws {MeridianError} as the real step would.
   */
  async check(
    { name, acceptOpen }: IRestoreStoreRequest,
    { begin, part, progress }: IRestoreCheck,
  ): Promise<ICheckProgress> {
    if (progress === undefined) throw refused("a part's check needs the last `progress`");
    const { member, tables } = this.#context;
    const { root, lastPath } = progress;
    await tables.sync();
    const { tree, place } = member;
    // A root's data must be empty to change its owner, which the check of the zones has ensured.
    const isOwner = tree.ownership(root).cluster === place.cluster;
    if (begin?.create !== undefined && isOwner && !this.#isUnused({ root }))
      throw blocked(`store ${name} would not be created, because ${hasDataAlready(root, true)}`);
    this.#refuseObstacles({ name, root });
    if (part === undefined) return progress;
    const protocol = progress.protocol as StoreRecord["protocol"];
    const content = contentIn(tree, { root, protocol }, part);
    const filled = grownBy({ ...progress, name }, content);
    this.#refuseGrowth(filled);
    const fault = faultOfOrder(root, lastPath, content.nodes);
    if (fault !== undefined) throw refused(fault);
    if (!acceptOpen) refuseWiderAccess(tree, { name, root, lastPath }, content.nodes);
    return { ...progress, ...filled, lastPath: content.nodes.at(-1)?.path ?? lastPath };
  }

  async #recordFor({ root, id, action, tableVersion }: IStoreStep): Promise<StoreRecord> {
    const { member, tables, clock } = this.#context;
    const { cluster } = member.place;
    await tables.sync();
    const untilMs = clock.nowMs() + tableMs;
    while ((member.tree.stat(storesPath)?.version ?? -1) < tableVersion) {
      if (clock.nowMs() > untilMs)
        throw new MeridianError("DEADLINE", `${cluster} lacks the latest table of stores`);
      await sleep(clock, pollMs);
    }
    const record = member.tree.stores.at(root);
    const isMeant = record !== undefined && ["", record.id, contentIdOf(record)].includes(id);
    if (!isMeant || member.tree.ownership(root).cluster !== cluster)
      throw new MeridianError("BAD_VERSION", `the store at ${root} has changed meanwhile`);
    if (action !== "prepare") this.#refuseObstacles(record);
    return record;
  }

  #refuseObstacles({ name, root }: Pick<StoreRecord, "name" | "root">): void {
    const { member } = this.#context;
    const primary = this.#primaryAt(root);
    const mark = `${root}/${switchMark}`;
    if (primary !== undefined) {
      const { cluster } = member.place;
      const remedy =
        "run " +
        shell`\`meridian backends switch meridian --region ${cluster} --root ${primary.root}\``;
      throw blocked(`${primary.name} has the data of store ${name}: ${remedy} first`);
    }
    if (member.tree.stat(mark)?.czxid)
      throw blocked(`the servers need the name ${mark}: delete that znode first`);
  }

  /** Returns whether a new store's root is empty. Its history is hidden then. */
  async #prepare(record: StoreRecord): Promise<boolean> {
    const { root, id, state, creation } = record;
    if (state !== "creating" || !this.#isUnused(record)) return false;
    if (creation?.hasPast === true) await this.#submit(root, id);
    return true;
  }

  #isUnused(store: Pick<StoreRecord, "root" | "creation">): boolean {
    const { member } = this.#context;
    return isEmpty(member.tree, store) && this.#primaryAt(store.root) === undefined;
  }

  #primaryAt(root: string): AttachedBackend | undefined {
    return this.#context.member.backendsIn?.(root).find(({ isPrimary }) => isPrimary);
  }

  /** A standby would lose its data with the store, and then be attached to an open root. */
  #refuseStandby({ name, root }: StoreRecord): void {
    const backend = this.#context.member.backendsIn?.(root).find((it) => isWithin(it.root, root));
    if (backend === undefined) return;
    const remedy = "take it out of the nodes' `backend` first";
    throw blocked(`${backend.name} is a standby of store ${name}, and would be emptied: ${remedy}`);
  }

  async #fill(
    record: StoreRecord,
    { id, acceptOpen }: IStoreStep,
    part: IStorePart,
  ): Promise<void> {
    const { tree } = this.#context.member;
    const { name, root, creation: { quotaBytes = 0 } = {} } = record;
    const { progress, bytes = 0, nodeCount: nodes = 0 } = tree.stores.incoming.get(root) ?? {};
    if (part.number === 0) throw refused("the parts of a restore are numbered from 1");
    if (part.number <= (progress?.parts ?? 0)) return;
    const content = contentIn(tree, record, part);
    this.#refuseGrowth(grownBy({ name, root, quotaBytes, bytes, nodes }, content));
    if (!acceptOpen) this.#refuseOpening(record, content.nodes);
    await this.#submit(root, id, { ...content, part: part.number });
  }

  #refuseOpening({ name, root }: StoreRecord, nodes: ContentPart["nodes"] | "end"): void {
    const { tree } = this.#context.member;
    const { phase = "filling", lastPath = "" } = tree.stores.incoming.get(root)?.progress ?? {};
    if (phase === "filling") refuseWiderAccess(tree, { name, root, lastPath }, nodes);
  }

  #refuseGrowth(filled: Filled): void {
    const { tree, growthRefusal } = this.#context.member;
    const full =
      faultOfSize(tree, filled) ?? growthRefusal ?? this.#writes.refuseStoreGrowth(filled.root);
    if (full !== undefined) throw new MeridianError("QUOTA_EXCEEDED", full);
  }

  /** Each command waits for the one before, so that the neighbours' writes come in between. */
  async #advance({ root }: StoreRecord, id: string): Promise<void> {
    const { member, clock } = this.#context;
    for (const untilMs = clock.nowMs() + advanceMs; clock.nowMs() < untilMs;) {
      await this.#submit(root, id);
      if ((member.tree.stores.incoming.get(root)?.progress.phase ?? "done") === "done") return;
    }
  }

  #submit(root: string, id: string, fill?: ContentPart & { readonly part: number }): Promise<void> {
    const operation = { kind: "store", root, id, part: 0, nodes: [], leases: [], ...fill } as const;
    return this.#context.tables.submit(operation);
  }
}

/** Whether a root has nothing but what any etcd door writes by itself. */
function isEmpty(tree: Tree, { root, creation }: Pick<StoreRecord, "root" | "creation">): boolean {
  const idle = [storeMark, ...compactionRecords];
  // Only the servers' own marks are born blank.
  const isIdle = ({ name }: { readonly name: string }): boolean =>
    idle.includes(name) && (!creation?.needsEmptyRoot || tree.stat(`${root}/${name}`)?.czxid === 0);
  const isBlank = !tree.stat(root)?.dataLength && tree.accessOf(root) === undefined;
  const isUnused = isBlank && tree.stores.sessionsOf(root).length === 0;
  return isUnused && tree.values.list(root, "", idle.length + 1).every(isIdle);
}

function grownBy(filled: Filled, { nodes }: ContentPart): Filled {
  const bytes = nodes.reduce((sum, it) => sum + it.path.length + it.data.byteLength, filled.bytes);
  return { ...filled, bytes, nodes: filled.nodes + nodes.length };
}

/** Why content would not fit a quota on or above the root. */
function faultOfSize(tree: Tree, filled: Filled): string | undefined {
  const { name, root, quotaBytes, bytes, nodes } = filled;
  const desired = { path: root, bytesMax: quotaBytes || undefined, nodesMax: undefined };
  for (const { path, bytesMax = Infinity, nodesMax = Infinity } of [desired, ...tree.quotas()]) {
    const isOver = bytes > bytesMax || nodes > nodesMax;
    if (!isOver || !isWithin(root, path)) continue;
    const limit = bytes > bytesMax ? `${bytesMax} bytes` : `${nodesMax} znodes`;
    return `the content for store ${name} exceeds the ${limit} of ${path}: raise its quota`;
  }
  return undefined;
}
