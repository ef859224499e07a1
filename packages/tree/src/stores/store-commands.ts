import { utf8Bytes } from "@meridian/merge";
import { comparePaths, isWithin, joinPath, parentOf, quote } from "@meridian/zones";
import { jumpsPast } from "../authority/jumps.ts";
import type { Operation } from "../command.ts";
import { failed } from "../failure.ts";
import type { Draft } from "../nodes/draft.ts";
import { Znode } from "../nodes/znode.ts";
import type { Applied } from "../result.ts";
import { refused, type State, unchanged } from "../state.ts";
import { compactionMark, switchMark } from "../values/versioned-roots.ts";
import { placeNodes } from "./content-placement.ts";
import { recordGrant } from "./grants.ts";
import { type ContentPart, Incoming } from "./incoming.ts";
import { adopt, sessionsOf } from "./store-move.ts";
import { contentIdOf, type StoreRecord } from "./store-record.ts";

type StoreStep = Extract<Operation, { kind: "store" }>;

/** Maximum number of leases that one command opens. */
const leasesMax = 500;

/**
 * Applies one step of a store's creation, restore or deletion at its home. The store's record
 * decides what the step does, so a step that comes twice or late does no harm.
 */
export function stepStore(state: State, index: number, timeMs: number, step: StoreStep): Applied {
  const { root, id, part } = step;
  const record = state.stores.at(root);
  const draft = state.draft(index, timeMs);
  const isHome = record !== undefined && state.owns(root) && !state.zones.isClosed(root);
  if (isHome && id === contentIdOf(record)) {
    if (part > 0) return fill(state, index, record, step);
    const endedSessions = advance(state, draft, record);
    return { ...state.finishOwn(draft), endedSessions };
  }
  if (isHome && id === record.id && record.state === "creating") {
    compact(state, draft, record);
    return state.finishOwn(draft);
  }
  const message = `the store at ${root} has changed meanwhile`;
  return unchanged(index, failed({ code: "BAD_VERSION", message }));
}

function fill(state: State, index: number, { restore }: StoreRecord, step: StoreStep): Applied {
  const { root, id, part, nodes } = step;
  const incoming = state.stores.incoming.get(root) ?? newIncoming(root, id);
  const { progress } = incoming;
  if (part <= progress.parts) return unchanged(index);
  if (restore?.isCommitted === true) return refused(index, "the restore is already committed");
  const fault = faultOfPart(incoming, step);
  if (fault !== undefined) return refused(index, fault);
  incoming.add(step, state.nodes);
  incoming.progress = {
    ...progress,
    parts: part,
    lastPath: nodes.at(-1)?.path ?? progress.lastPath,
    revision: nodes.reduce(
      (most, { stat }) => Math.max(most, stat.czxid, stat.mzxid, stat.pzxid),
      progress.revision,
    ),
  };
  state.stores.incoming.set(root, incoming);
  return unchanged(index);
}

function faultOfPart({ progress }: Incoming, { root, part, nodes }: StoreStep): string | undefined {
  if (part !== progress.parts + 1) return `expected part ${progress.parts + 1}, found ${part}`;
  return faultOfOrder(root, progress.lastPath, nodes);
}

/** Why nodes cannot follow `lastPath` in a store's next content. "" stands for its beginning. */
export function faultOfOrder(
  root: string,
  lastPath: string,
  nodes: ContentPart["nodes"],
): string | undefined {
  let last = lastPath;
  for (const { path } of nodes) {
    const follows = comparePaths(last, path) < 0 && isWithin(last, parentOf(path));
    if (last === "" ? path !== root : !follows || !isWithin(path, root))
      return `${quote(path)} is out of tree order, or its parent is missing`;
    last = path;
  }
  return undefined;
}

function newIncoming(root: string, id: string): Incoming {
  return new Incoming({ root, id, phase: "filling", parts: 0, lastPath: "", revision: 0 });
}

/**
 * Replaces a bounded part of a store's content, and returns the sessions that this ends. One large
 * command would stall the neighbours, and fit into no mirror's log. `switchMark` exists from the
 * first step to the last, so that no caller sees the steps between, at the home or at a mirror.
 */
function advance(state: State, draft: Draft, record: StoreRecord): readonly number[] {
  const incoming = contentOf(state, record);
  if (incoming === undefined || incoming.progress.phase === "done") return [];
  const enter = (phase: Incoming["progress"]["phase"]): void => {
    incoming.progress = { ...incoming.progress, phase };
  };
  if (incoming.progress.phase === "ending" || state.nodes.get(record.root) === undefined) {
    end(state, draft, record);
    enter("done");
    return [];
  }
  writeMark(state, draft, joinPath(record.root, switchMark));
  if (incoming.progress.phase === "filling") return begin(state, draft, record, incoming);
  if (incoming.progress.phase === "nodes") {
    if (placeNodes(state, draft, record, incoming)) enter("leases");
    return [];
  }
  const renewed = openLeases(state, draft, incoming);
  if (incoming.leases.size === 0) enter("ending");
  return renewed;
}

/** The content that may replace a store's. A deletion leaves a blank root. */
function contentOf({ stores }: State, record: StoreRecord): Incoming | undefined {
  const { root, state, restore, isErased } = record;
  const known = stores.incoming.get(root);
  if (state !== "deleting") return restore?.isCommitted === true ? known : undefined;
  if (known !== undefined || isErased === true) return known;
  const empty = newIncoming(root, contentIdOf(record) ?? "");
  empty.add({ nodes: [Znode.blank(root).change("created")], leases: [] });
  stores.incoming.set(root, empty);
  return empty;
}

/** Ends the sessions and leases that the content lacks. `placeNodes` deletes their nodes. */
function begin(state: State, draft: Draft, record: StoreRecord, incoming: Incoming): number[] {
  const { authorities, sessions } = state;
  const revision = Math.max(incoming.progress.revision, record.restore?.revision ?? 0);
  authorities.jumps = jumpsPast(authorities.jumps, draft.index, revision);
  incoming.progress = { ...incoming.progress, phase: "nodes", lastPath: "" };
  adopt(state, record.root, (session) =>
    state.nodes.ownedBy(session).visit(undefined, ({ path }) => isWithin(path, record.root)),
  );
  const ended = sessionsOf(state, record.root).filter(({ id }) => !incoming.leases.has(id));
  for (const { id } of ended) {
    sessions.close(id);
    // Its client may have used the native port too.
    const isInside = ({ path }: Znode): boolean => isWithin(path, record.root) || !state.owns(path);
    if (!state.nodes.ownedBy(id).visit(undefined, isInside)) sessions.end(id);
  }
  return ended.map(({ id }) => id);
}

/** A lease that is open counts as ended, so that the leader forgets how long it was silent. */
function openLeases(state: State, draft: Draft, { leases, progress }: Incoming): number[] {
  const { sessions } = state;
  const renewed: number[] = [];
  for (const { session, secret, timeoutMs } of leases.values()) {
    if (renewed.length === leasesMax) break;
    leases.delete(session);
    renewed.push(session);
    if (sessions.get(session) !== undefined) sessions.close(session);
    sessions.open(session, secret, timeoutMs);
    sessions.bind(session, progress.root);
    recordGrant(state, draft, progress.root, { session, secret });
  }
  return renewed;
}

function end(state: State, draft: Draft, record: StoreRecord): void {
  if (record.state !== "deleting") compact(state, draft, record);
  const mark = state.nodes.get(joinPath(record.root, switchMark));
  // Its parent counts no change that has the zxid 0.
  if (mark !== undefined) draft.delete(mark, mark.deletion(0));
}

/** Makes all earlier revisions of an etcd store unreadable. */
export function compact(state: State, draft: Draft, { protocol, root }: StoreRecord): void {
  if (protocol === "etcd" && state.nodes.get(root) !== undefined)
    writeMark(state, draft, joinPath(root, compactionMark));
}

/** Writes the command's index to a child of a root. It begins blank, so it is not counted. */
function writeMark({ nodes }: State, draft: Draft, path: string): void {
  const known = nodes.get(path);
  const mark = known ?? Znode.blank(path);
  if (known === undefined) draft.create(mark);
  draft.set(mark, utf8Bytes(String(draft.index)), draft.timeMs);
}
