import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import type { Settle } from "../../src/connection/pending-request.ts";
import { type EitherWrite, writeEither } from "../../src/routing/provisional-write.ts";
import type { RouterContext } from "../../src/routing/router-context.ts";

test("a write pauses between attempts when owner and region both fail at once", async () => {
  let [nowMs, attempts] = [0, 0];
  const after = (ms: number, run: () => void) => {
    const dueMs = nowMs + ms;
    const timer = setImmediate(() => ((nowMs = Math.max(nowMs, dueMs)), run()));
    return () => clearImmediate(timer);
  };
  const submit = ({ settle }: { settle: Settle }): void => {
    attempts += 1;
    if (attempts > 100) throw new Error("the write spins");
    settle(new MeridianError("REGION_UNAVAILABLE", "down"), undefined, undefined);
  };
  const context = {
    runtime: { nowMs: () => nowMs, after },
    pipelines: { session: () => ({ submit }) },
    directory: () => ({ region: "a" }),
  } as unknown as RouterContext;
  const writeAtOwner = () => Promise.reject(new MeridianError("GLOBAL_UNAVAILABLE", "down"));
  const write = { policy: {}, request: {}, options: {}, deadlineAtMs: 5_000, writeAtOwner };
  await expect(writeEither(context, write as unknown as EitherWrite)).rejects.toMatchObject({
    code: "GLOBAL_UNAVAILABLE",
  });
  expect(nowMs).toBe(5_000);
});
