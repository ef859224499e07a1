import type { Patience } from "@meridian/routing";
import type { Applied, ValueOperation } from "@meridian/tree";
import { errorOfRefusal, refusal } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import { ownIdentities, type Write } from "../store/write.ts";
import type { WriteLimits } from "./lease-writes.ts";
import { MoveFollower } from "./move-follower.ts";
import type { MovedKeys, OwnCopy } from "./moved-keys.ts";

/** See `Store`. */
interface Store extends OwnCopy {
  readonly moved: MovedKeys;
  readonly isSealed: boolean;
  settled(): Promise<void>;
  propose(write: Write): Promise<Applied>;
  deadlineOf(caller: Caller | undefined): number;
}

type ValueWrite = Write & { readonly operation: { kind: "values" } };

/** A write waits for its keys' home until the deadline that the store gives it. */
const patience: Patience = { waitMs: Infinity };

/** Takes a write to the home of its keys, and follows a move. The result may be a refusal. */
export async function routedWrite(store: Store, write: ValueWrite): Promise<Applied> {
  const { operations } = write.operation;
  const hasBranches = operations.some(({ kind }) => kind === "branch");
  const caller = callerOf(write);
  const deadlineAtMs = store.deadlineOf(caller);
  let follower: MoveFollower | undefined;
  for (;;) {
    const home = hasBranches ? undefined : store.moved.homeOf(operations);
    // oxlint-disable-next-line no-await-in-loop -- each attempt depends on the last
    const applied = await (home === undefined
      ? store.propose(write)
      : forward(store, home, write, { deadlineAtMs, signal: caller?.signal }));
    const { result } = applied;
    if (result.kind !== "failed" || !mayPass(result.code, operations)) return applied;
    const isMoved = result.code === "MOVED";
    const isSealed = isMoved && store.isSealed;
    // A draft forwards the one branch that is taken.
    if (hasBranches && !isSealed) return { ...applied, result: { ...result, code: "BAD_VERSION" } };
    follower ??= new MoveFollower(store, { deadlineAtMs, patience, caller });
    // oxlint-disable-next-line no-await-in-loop -- as above
    if (isSealed) await store.settled();
    // oxlint-disable-next-line no-await-in-loop -- as above
    else if (isMoved) await follower.after(result, home, () => store.moved.homeOf(operations));
    follower.checkCaller();
  }
}

/** The client with which a write ends. The node's own writes clean up after a client, and go on. */
function callerOf({ call }: Write): Caller | undefined {
  return call?.caller.identities === ownIdentities ? undefined : call?.request.caller;
}

/** Whether a refusal may pass: the keys move, or another write overtook an unconditional one. */
function mayPass(code: string, operations: readonly ValueOperation[]): boolean {
  if (code !== "BAD_VERSION") return code === "MOVED";
  return !operations.some(({ kind }) => kind === "branch" || kind.startsWith("expect"));
}

/** The home takes a forwarded write for this node's own work, so this node validates it. */
function forward(
  store: Store,
  home: string,
  write: ValueWrite,
  limits: WriteLimits,
): Promise<Applied> {
  // This log could not show the write's fate. The door sends it again, and soon without a ticket.
  if (write.call?.request.caller.ticket !== undefined) throw refusal("noLeader");
  const refused = store.tree.refuseRecordWrite(write.operation, write);
  if (refused !== undefined) throw errorOfRefusal(refused);
  return store.moved.write(home, write.operation.operations, limits);
}
