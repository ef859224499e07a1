import type { Applied } from "@meridian/tree";
import { expect, test } from "vitest";
import { LeaseWrites } from "../../../src/etcd/moved/lease-writes.ts";
import { routedWrite } from "../../../src/etcd/moved/routed-write.ts";
import { ownIdentities } from "../../../src/etcd/store/write.ts";

const done = { result: { kind: "done" } } as Applied;

/** A store that refuses a write once. `meanwhile` happens before the write could be sent again. */
function refusedOnce(
  cause: string,
  meanwhile: "nothing" | "leaves" | "expires",
  identities: readonly string[] = [],
) {
  const state = { nowMs: 0, isGone: false, sent: 0 };
  const happen = async (): Promise<void> => {
    state.isGone = meanwhile === "leaves";
    if (meanwhile === "expires") state.nowMs = 7_000;
  };
  const store = {
    tree: { cluster: "us" },
    clock: { nowMs: () => state.nowMs },
    conditions: { within: happen },
    moved: { homeOf: () => undefined },
    isSealed: cause === "a sealed store",
    settled: happen,
    deadlineOf: () => 7_000,
    async propose() {
      if ((state.sent += 1) > 1) return done;
      if (cause !== "a concurrent write") return { result: { kind: "failed", code: "MOVED" } };
      await happen();
      return { result: { kind: "failed", code: "BAD_VERSION" } };
    },
  };
  const call = { caller: { identities }, request: { caller: { isGone: () => state.isGone } } };
  const write = { operation: { kind: "values", operations: [] }, identities, call };
  return { state, written: routedWrite(store as never, write as never) };
}

const causes = ["a moving zone", "a sealed store", "a concurrent write"];

test.each(causes)("after %s, a write is sent again only while its caller waits", async (cause) => {
  expect(await refusedOnce(cause, "nothing").written).toBe(done);
  for (const meanwhile of ["leaves", "expires"] as const) {
    const { state, written } = refusedOnce(cause, meanwhile);
    await expect(written).rejects.toThrow("request timed out");
    expect(state.sent).toBe(1);
  }
});

test.each(causes)("after %s, the node cleans up for a client that has left", async (cause) => {
  expect(await refusedOnce(cause, "leaves", ownIdentities).written).toBe(done);
});

test.each([
  { deadlineAtMs: 5_000, signal: AbortSignal.abort() },
  { deadlineAtMs: 1_000, signal: undefined },
])("a write with a lease opens no stream to its home after its call has ended", async (limits) => {
  const writes = new LeaseWrites({} as never, { nowMs: () => 1_000 } as never);
  const written = writes.write({ id: 1 } as never, "eu", {}, limits);
  await expect(written).rejects.toMatchObject({ code: "DEADLINE" });
});
