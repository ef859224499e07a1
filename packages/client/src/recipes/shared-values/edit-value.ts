import { hasCode, MeridianError } from "@meridian/wire";
import { type Layout, layoutOf, parentOf, type Use } from "@meridian/zones";
import type { Done, NodeValue } from "../../operations/result.ts";
import type { Pinned } from "../../routing/router.ts";
import { endingWith } from "../../runtime.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { ensureAbsent, isAbsent, needsAcks } from "../waiting/acknowledged.ts";
import { Backoff } from "../waiting/backoff.ts";
import { conditionOn, findBase, findOwnNode, ownHistoryOf } from "../waiting/own-node.ts";
import type { PathTurns } from "../waiting/path-turns.ts";
import { mayPass } from "../waiting/retry.ts";
import type { WaitOptions } from "../waiting/wait-limit.ts";
import { mayBeProvisional, refusalOf } from "../waiting/zone-use.ts";
import { isExcerpt, refuseSpread } from "./stored-layout.ts";
import { UpdateLimit } from "./update.ts";

/** Approximate backoff after a conflicting write. */
const conflictMs = 4;

/** Computes a node's new text from its current text, or returns undefined to leave it unchanged. */
type Edit = (text: string) => string | undefined;

/** The node that an update changes, and the row of the table of behaviours that it follows. */
export interface Target {
  readonly path: string;
  readonly use: Use;
  /** Whether the node is a set or a map itself, or one of its children. Absent for other nodes. */
  readonly layout?: Layout;
  /** If given, the update begins when the client's earlier ones of the node have ended. */
  readonly turns?: PathTurns;
}

/** An edit of a node. */
export interface Editing extends Target {
  readonly edit: Edit;
  /** The only member that the edit concerns. It may then get an excerpt in place of the text. */
  readonly part?: string | undefined;
}

/** The state of an edit's latest attempt. */
interface Attempt {
  readonly signal: AbortSignal;
  /**
   * Whether the edit seems to be needless, but its region has not yet shown that it has everything
   * that the client has seen. Another region may have removed the element that seems to be there.
   */
  isConfirming: boolean;
  /** The error of a write that may have been applied, whatever becomes of later ones. */
  doubt?: MeridianError;
  /** The condition of the last write before that: see `checkRepeat`. */
  condition?: string | undefined;
  /** The version that the last write of an excerpt expected. */
  excerptVersion?: number;
}

/**
 * Edits a node, creating it if necessary, and returns the write if one was needed. The edit is
 * applied to the latest text again after a conflicting write; see `checkRepeat` for one in doubt.
 * @throws {MeridianError} UNKNOWN if the edit may have been applied; STALE if it depends on writes
 * that have not reached the region in time; DEADLINE on another timeout; otherwise the write's
 * error.
 */
export function editValue(
  context: RecipeContext,
  editing: Editing,
  options: WaitOptions = {},
): Promise<Done | undefined> {
  const edit: Edit = (text) => {
    // The read of this text may have brought a newer zone table.
    checkLayout(context, editing);
    return editing.edit(text);
  };
  return update(context, editing, options, (attempt, isContended) => {
    return mayBeProvisional(context, editing.path, editing.use)
      ? editAnywhere(context, { ...editing, edit }, attempt, isContended)
      : editOnce(context, { ...editing, edit }, attempt);
  });
}

/**
 * Deletes the child that holds a part of a spread set or map, and returns the write if one was
 * needed. It throws the errors of `editValue`.
 */
export function removePart(
  context: RecipeContext,
  target: Target,
  options: WaitOptions,
): Promise<Done | undefined> {
  const { path } = target;
  const layout = "spread";
  return update(context, { ...target, layout }, options, async (attempt) => {
    const { signal } = attempt;
    const { doubt } = attempt;
    const how = { signal, layout } as const;
    if (doubt !== undefined && !(await isAbsent(context, path, how))) throw doubt;
    const deletion = doubt === undefined ? await ensureAbsent(context, path, how) : undefined;
    if (deletion !== undefined) return deletion;
    // The client may have added or seen the part in another region.
    attempt.isConfirming = true;
    if ((await findOwnNode(context, path, { signal })) === undefined) return undefined;
    throw new MeridianError("STALE", `${path} has not reached the region that deletes it`);
  });
}

/** Makes one attempt of an update. */
type Run = (attempt: Attempt, isContended: boolean) => Promise<Done | undefined>;

/** Makes an update when its turn has come. The wait counts towards its time. */
async function update(
  context: RecipeContext,
  target: Target,
  options: WaitOptions,
  run: Run,
): Promise<Done | undefined> {
  using limit = new UpdateLimit(context, target.path, options);
  using turn = target.turns?.take(target.path);
  if (turn?.isFirst === false) await endingWith(limit.signal, turn.begun);
  return await repeat(context, target, limit, run);
}

/** Repeats the attempts of an update until one succeeds, or its time is over. */
async function repeat(
  context: RecipeContext,
  target: Target,
  limit: UpdateLimit,
  run: Run,
): Promise<Done | undefined> {
  const { runtime } = context;
  const { path, use } = target;
  const { signal } = limit;
  const conflicts = new Backoff(runtime, conflictMs);
  const failures = new Backoff(runtime);
  const attempt: Attempt = { signal, isConfirming: false };
  for (let isConflict = false; ;) {
    try {
      signal.throwIfAborted();
      checkLayout(context, target);
      return await run(attempt, isConflict);
    } catch (error) {
      if (error === attempt.doubt) throw error;
      if (hasCode(error, "UNKNOWN")) attempt.doubt = error as MeridianError;
      const { doubt } = attempt;
      if (signal.aborted) throw doubt ?? whyAborted(limit, path, attempt);
      isConflict = hasCode(error, "BAD_VERSION", "NODE_EXISTS", "NO_NODE");
      if (!isConflict && !mayPass(error)) throw doubt ?? error;
      const refusal = refusalOf(context, path, use, error);
      if (refusal !== undefined && doubt === undefined && !limit.isPatient) throw refusal;
      await (isConflict ? conflicts : failures).wait(error, signal).catch(() => undefined);
    }
  }
}

/**
 * Call this before an edit is written. One that may have been applied is repeated only under the
 * same condition, since it could undo another client's later write. An absent node proves nothing.
 * @throws {MeridianError} the attempt's `doubt`, which ends the update.
 */
function checkRepeat(
  attempt: Attempt,
  node: NodeValue | undefined,
  next: string,
  cluster = "",
): void {
  const condition = node && `${cluster} ${node.stat.czxid} ${node.stat.version}`;
  if (attempt.doubt === undefined) attempt.condition = condition;
  else if (node === undefined || (next !== node.text && condition !== attempt.condition))
    throw attempt.doubt;
}

/** @throws {MeridianError} UNSUPPORTED, after which `underFreshPolicy` begins the update again. */
function checkLayout({ router }: RecipeContext, { path, layout }: Target): void {
  if (layout === undefined) return;
  const root = layout === "whole" ? path : parentOf(path);
  if (layoutOf(router.policyOf(root)) === layout) return;
  throw new MeridianError("UNSUPPORTED", `the zone of ${root} has changed: repeat the update`);
}

/** Reads, edits and writes a node. With `acks`, an unchanged text is written too. */
async function editOnce(
  context: RecipeContext,
  editing: Editing,
  attempt: Attempt,
): Promise<Done | undefined> {
  const { path, edit } = editing;
  const { router } = context;
  const { signal } = attempt;
  const pinned = router.pinOf(path);
  const read = (how: Pinned): Promise<NodeValue | undefined> => {
    return readBase(editing, attempt, (part) =>
      findOwnNode(context, path, { ...how, signal, part }),
    );
  };
  let node = await read(ownHistoryOf(pinned));
  // What the client has seen of other regions matters only to an edit that seems to be needless.
  attempt.isConfirming = pinned !== undefined && isNeedless(edit, node);
  if (attempt.isConfirming) node = await read({ pinned });
  attempt.isConfirming = false;
  const text = node?.text ?? "";
  const isRewritten = node !== undefined && needsAcks(context, path);
  const next = edit(text) ?? (isRewritten ? text : undefined);
  if (next === undefined) {
    await checkUnwritten(context, editing, node, { ...ownHistoryOf(pinned), signal });
    // The edit may undo an earlier one of this client that only a lost region has.
    if (pinned === undefined || !router.hasLostRegion) return undefined;
    if (((await read({}))?.text ?? "") === text) return undefined;
    throw new MeridianError("BAD_VERSION", `${path} has changed`);
  }
  checkRepeat(attempt, node, next, pinned);
  return await write(context, editing, attempt, { node, next, pinned });
}

/** Reads the excerpt that an edit needs, or the whole if a server could not write that excerpt. */
async function readBase(
  { part }: Editing,
  { excerptVersion }: Attempt,
  read: (part: string | undefined) => Promise<NodeValue | undefined>,
): Promise<NodeValue | undefined> {
  const node = await read(part);
  const hasFailed = node !== undefined && isExcerpt(node) && node.stat.version === excerptVersion;
  return hasFailed ? await read(undefined) : node;
}

/** Writes the result of an edit, on condition that its base is unchanged. */
function write(
  context: RecipeContext,
  { path, layout, part }: Editing,
  attempt: Attempt,
  {
    node,
    next,
    ...routing
  }: { readonly node?: NodeValue | undefined; readonly next: string } & Pinned,
): Promise<Done> {
  const { client } = context;
  const how = { ...routing, signal: attempt.signal, layout };
  if (node === undefined) return client.create(path, next, { ...how, parents: true });
  const conditional = { ...how, ...conditionOn(context, path, node.stat) };
  if (!isExcerpt(node)) return client.set(path, next, conditional);
  attempt.excerptVersion = node.stat.version;
  return client.set(path, next, { ...conditional, part });
}

/**
 * Edits a node at its home, or provisionally. Only the difference from the base is merged, so any
 * base will do that the edit changes. An unchanged text is written too, to prove it the latest.
 */
async function editAnywhere(
  context: RecipeContext,
  editing: Editing,
  attempt: Attempt,
  isContended: boolean,
): Promise<Done> {
  const { path, edit } = editing;
  const read = (mayBeOlder: boolean): Promise<NodeValue | undefined> => {
    const how = { isContended, mayBeOlder, signal: attempt.signal };
    return readBase(editing, attempt, (part) => findBase(context, path, { ...how, part }));
  };
  let node = await read(true);
  attempt.isConfirming = isNeedless(edit, node);
  if (attempt.isConfirming) node = await read(false);
  attempt.isConfirming = false;
  const text = node?.text ?? "";
  const next = edit(text) ?? text;
  checkRepeat(attempt, node, next);
  // Only the home enforces the condition of a repeat.
  const atHomeOnly = attempt.doubt !== undefined;
  return await write(context, editing, attempt, { node, next, atHomeOnly, origins: [] });
}

/** Refuses a set or a map of the other layout. The servers do that only if there is a write. */
async function checkUnwritten(
  context: RecipeContext,
  { path, use, layout }: Target,
  node: NodeValue | undefined,
  options: Parameters<typeof refuseSpread>[3],
): Promise<void> {
  if (layout === "whole" && (use === "set" || use === "map"))
    await refuseSpread(context, { type: use, path }, node, options);
}

/** Why an edit has ended, once its limit has aborted it. */
function whyAborted({ isOver, signal }: UpdateLimit, path: string, attempt: Attempt): unknown {
  if (!isOver || !attempt.isConfirming) return signal.reason;
  const why = "the update depends on writes that this client has seen, but its region has not";
  const message = `${path} was not changed: ${why}; repeat it when the regions are connected`;
  return new MeridianError("STALE", message, { cause: signal.reason });
}

/** Whether an edit adds nothing to a node, and removes nothing from it. */
function isNeedless(edit: Edit, node: NodeValue | undefined): boolean {
  const next = edit(node?.text ?? "");
  return next === undefined || (node === undefined && ["[]", "{}"].includes(next));
}
