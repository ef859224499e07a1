import type { Applied } from "@meridian/tree";
import { errorOfRefusal, refusal } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import type { Write } from "../store/write.ts";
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

/** Delay before retrying a write while its zone is moving. */
const movingMs = 50;

/** Takes a write to the home of its keys, and follows a move. The result may be a refusal. */
export async function routedWrite(store: Store, write: ValueWrite): Promise<Applied> {
  const { operations } = write.operation;
  const hasBranches = operations.some(({ kind }) => kind === "branch");
  const isExpecting = hasBranches || operations.some(({ kind }) => kind.startsWith("expect"));
  const untilMs = store.deadlineOf(write.call?.request.caller);
  for (;;) {
    const home = hasBranches ? undefined : store.moved.homeOf(operations);
    // oxlint-disable-next-line no-await-in-loop -- each attempt depends on the last
    const applied = await (home === undefined ? store.propose(write) : forward(store, home, write));
    const code = applied.result.kind === "failed" ? applied.result.code : undefined;
    const isOvertaken = code === "BAD_VERSION" && !isExpecting;
    if (code !== "MOVED" && !isOvertaken) return applied;
    if (code === "MOVED" && store.isSealed) {
      // oxlint-disable-next-line no-await-in-loop -- as above
      await store.settled();
      continue;
    }
    // A draft forwards the one branch that is taken.
    if (hasBranches && applied.result.kind === "failed") {
      return { ...applied, result: { ...applied.result, code: "BAD_VERSION" } };
    }
    if (store.clock.nowMs() >= untilMs) throw refusal("timeout");
    const isElsewhere = (): boolean => store.moved.homeOf(operations) !== home;
    // oxlint-disable-next-line no-await-in-loop -- as above
    if (!isOvertaken) await store.conditions.within(isElsewhere, movingMs);
  }
}

/** The home takes a forwarded write for this node's own work, so this node validates it. */
function forward(store: Store, home: string, write: ValueWrite): Promise<Applied> {
  // This log could not show the write's fate. The door sends it again, and soon without a ticket.
  if (write.call?.request.caller.ticket !== undefined) throw refusal("noLeader");
  const refused = store.tree.refuseRecordWrite(write.operation, write);
  if (refused !== undefined) throw errorOfRefusal(refused);
  return store.moved.write(home, write.operation.operations);
}
