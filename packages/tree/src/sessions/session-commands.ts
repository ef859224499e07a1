import { isSameBytes } from "@meridian/merge";
import type { Operation } from "../command.ts";
import type { Draft } from "../nodes/draft.ts";
import { failed } from "../failure.ts";
import type { Applied } from "../result.ts";
import { refused, type State, unchanged } from "../state.ts";
import { recordGrant } from "../stores/grants.ts";
import { passageOf, refuseUnsettled } from "../stores/store-move.ts";
import { clearValue } from "../values/write.ts";
import { isGuestOrCopy } from "./guests.ts";
import type { Znode } from "../nodes/znode.ts";

type OpenSession = Extract<Operation, { kind: "open-session" }>;
type AttachSession = Extract<Operation, { kind: "attach-session" }>;

/** Maximum number of ephemeral nodes that one command deletes, which takes 10 to 20 ms. */
const goneMax = 2_000;

/** Opens a session, or confirms one that is already open with the same secret. */
export function openSession(
  state: State,
  index: number,
  timeMs: number,
  operation: OpenSession,
): Applied {
  const { session, secret, timeoutMs, store = "", storeId, isArriving, silentMs = 0 } = operation;
  if (isArriving === true && passageOf(state, store) !== "arriving") {
    return refused(index, `no store at ${store} is moving to ${state.cluster}`);
  }
  const unsettled = isArriving === true ? undefined : refuseUnsettled(state, store, storeId);
  if (unsettled !== undefined) return unchanged(index, failed(unsettled));
  if (session <= 0) return refused(index, "a session id must be above 0");
  if (state.sessions.isEnding(session)) {
    const message = `session ${session} has ended, and its ephemeral nodes are still being deleted`;
    return unchanged(index, failed({ code: "SESSION_EXPIRED", message }));
  }
  const known = state.sessions.get(session);
  if (known === undefined) {
    state.sessions.open(session, new Uint8Array(secret), timeoutMs);
    if (store !== "") state.sessions.bind(session, store);
    if (silentMs > 0) state.sessions.checkpoint({ session, silentMs });
    if (operation.isRecorded !== true) return { ...unchanged(index), isOpened: true };
    const draft = state.draft(index, timeMs);
    if (state.tends(store)) recordGrant(state, draft, store, operation);
    return { ...state.finishOwn(draft), isOpened: true };
  }
  if (!isSameBytes(known.secret, secret)) {
    return refused(index, `session ${session} already exists with a different secret`);
  }
  return unchanged(index);
}

/** Moves a session to another stream, unless its client has since opened a newer stream. */
export function attachSession(state: State, index: number, operation: AttachSession): Applied {
  const { session, attachment, ticket, branch = "" } = operation;
  if (state.sessions.get(session) === undefined) return endedBefore(session, index);
  if (!state.sessions.attach(session, attachment)) return movedOn(session, index);
  if (branch !== "") state.sessions.addBranch(session, branch);
  return { ...unchanged(index), attached: { session, attachment, ticket } };
}

/** Returns the refusal for a command whose session does not exist. */
export function endedBefore(session: number, index: number): Applied {
  const message = `session ${session} has ended or never existed`;
  return unchanged(index, failed({ code: "SESSION_EXPIRED", message }));
}

/** Returns the refusal for a command from a stream to which the session is no longer attached. */
export function movedOn(session: number, index: number): Applied {
  const message = `a newer stream holds session ${session}, on this node or another`;
  return unchanged(index, failed({ code: "SESSION_MOVED", message }));
}

/** Ends a session at a caller's request, unless its store is moving. */
export function closeSession(
  state: State,
  index: number,
  timeMs: number,
  { session, isWhole }: Extract<Operation, { kind: "close-session" }>,
): Applied {
  const unsettled = refuseUnsettled(state, state.sessions.get(session)?.store);
  if (unsettled !== undefined) return unchanged(index, failed(unsettled));
  return endSessions(state, index, timeMs, [session], isWhole);
}

/**
 * Ends open sessions and deletes their ephemeral nodes. Sessions in other clusters that happen to
 * have the same ID keep their nodes.
 *
 * A command deletes a bounded number of nodes. Sessions that do not fit are skipped, and the caller
 * must propose ending them again. A single session that exceeds the limit ends immediately, so it
 * accepts no more writes; the leader's cleanup rounds delete the rest of its nodes. With `isWhole`,
 * a door client's session loses all its nodes in this command.
 */
export function endSessions(
  state: State,
  index: number,
  timeMs: number,
  ids: readonly number[],
  isWhole: boolean = false,
): Applied {
  const draft = state.draft(index, timeMs);
  const endedSessions: number[] = [];
  for (const id of ids) {
    const session = state.sessions.get(id);
    if (session === undefined) continue;
    const left = goneMax - draft.changes.length;
    if (endedSessions.length > 0 && state.nodes.ownedBy(id).size > left) continue;
    (draft.ended ??= new Map()).set(id, session);
    state.sessions.close(id);
    endedSessions.push(id);
    const max = isWhole && isGuestOrCopy(session) ? Infinity : left;
    if (!deleteOwned(state, draft, id, max)) state.sessions.end(id);
  }
  return { ...state.finishOwn(draft), endedSessions };
}

/**
 * Returns the sessions that an expiry may end, excluding those whose ephemeral nodes are moving to
 * this cluster, and those of a moving store.
 *
 * Suppose a zone returns to B, which still has an idle copy of a session from when it was last the
 * home. The move reuses that copy. An expiry that B's leader proposed just before would release the
 * lock of a healthy client. Expiries written by earlier releases, which lack `isWhole`, still have
 * this bug.
 */
export function expirable(
  state: State,
  { sessions, isWhole }: Extract<Operation, { kind: "expire-sessions" }>,
): readonly number[] {
  if (isWhole !== true || !(state.zones.isMoving || state.stores.hasClosed)) return sessions;
  return sessions.filter((id) => {
    if (refuseUnsettled(state, state.sessions.get(id)?.store) !== undefined) return false;
    return state.nodes.ownedBy(id).visit(undefined, ({ path }) => {
      return state.zones.ownership(path).zone.moving?.to !== state.cluster;
    });
  });
}

/** Deletes the next batch of nodes left behind by ended sessions. */
export function goOnEnding(state: State, draft: Draft): void {
  for (const id of state.sessions.ending()) {
    const left = goneMax - draft.changes.length;
    if (left <= 0 || !deleteOwned(state, draft, id, left)) return;
    state.sessions.endedWhole(id);
  }
}

/** Deletes up to `max` of a session's ephemeral nodes. Returns true if none remain. */
function deleteOwned(state: State, draft: Draft, session: number, max: number): boolean {
  const going: Znode[] = [];
  const isAll = state.nodes.ownedBy(session).visit(undefined, (node) => {
    if (!state.owns(node.path)) return true;
    if (going.length === max) return false;
    going.push(node);
    return true;
  });
  for (const node of going) clearValue(state, draft, node);
  return isAll;
}

/** The response to a retried write whose original response is no longer kept. */
export function forgotten(sequence: number, index: number): Applied {
  const message =
    `write ${sequence} was superseded by a later write of its ` +
    "session, or its result is no longer kept";
  return unchanged(index, failed({ code: "UNKNOWN", message }));
}
