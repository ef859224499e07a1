import { expect, test } from "vitest";
import type { Intake } from "../../src/forwarding/forward-inbox.ts";
import { LeaderWrites } from "../../src/forwarding/leader-writes.ts";
import { AcceptedWrite, WriteQueue } from "../../src/forwarding/write-queue.ts";

/** Sets up a leader's log, and records the entries that it appends for its own clients. */
function leader({ isGathering = true } = {}) {
  const queue = new WriteQueue({ writesMax: 100, writeBytesMax: 10 << 20 }, () => 0);
  const own = new LeaderWrites(queue, isGathering);
  const log = { commitIndex: 0, lastIndex: 0 };
  const batches: number[] = [];
  let sequence = 0;
  return {
    log,
    batches,
    write: (bytes = 10): void => {
      sequence += 1;
      const write = { session: 1, sequence, bytes: new Uint8Array(bytes), repeatable: true };
      queue.add(new AcceptedWrite({ ...write, deadlineAtMs: 1e3, done: () => undefined }));
    },
    turn: (term = 1, intake: Intake = "accepted"): boolean =>
      own.propose(term, log, (commands) => {
        if (intake !== "accepted") return intake;
        log.lastIndex += commands.length;
        batches.push(commands.length);
        return intake;
      }),
  };
}

test("writes that arrive during a batch go together once it is committed", () => {
  const { log, batches, write, turn } = leader();
  write();
  turn();
  for (let count = 0; count < 3; count += 1) {
    write();
    turn();
  }
  expect(batches).toEqual([1]);
  log.commitIndex = 1;
  turn();
  expect(batches).toEqual([1, 3]);
});

test("entries of others in the log are not waited for", () => {
  const { log, batches, write, turn } = leader();
  write();
  turn();
  log.lastIndex += 5;
  log.commitIndex = 1;
  write();
  turn();
  expect(batches).toEqual([1, 1]);
});

test("a batch of an earlier term is not waited for", () => {
  const { batches, write, turn } = leader();
  write();
  turn(1);
  write();
  turn(2);
  expect(batches).toEqual([1, 1]);
});

test("a refused batch comes again, and is not waited for", () => {
  const { batches, write, turn } = leader();
  write();
  turn(1, "overloaded");
  turn();
  expect(batches).toEqual([1]);
});

test("more than fits into a batch goes at once, one batch a turn", () => {
  const { batches, write, turn } = leader();
  for (let count = 0; count < 5; count += 1) write(400 << 10);
  expect([turn(), turn(), turn()]).toEqual([true, true, false]);
  expect(batches).toEqual([2, 2, 1]);
});

test("where many appends may be on their way, so may many batches", () => {
  const { batches, write, turn } = leader({ isGathering: false });
  for (let count = 0; count < 3; count += 1) {
    write();
    turn();
  }
  expect(batches).toEqual([1, 1, 1]);
});
