import { expect, test, vi } from "vitest";
import type { PipelineContext } from "../../src/connection/pipeline-context.ts";
import { systemRuntime } from "../../src/runtime.ts";
import { SessionKeeper } from "../../src/sessions/session-keeper.ts";

test("a keeper that closes just after its alarm has rung sets no further timer", () => {
  const after = vi.fn<(delayMs: number, callback: () => void) => () => void>(() => () => undefined);
  const deferred: (() => void)[] = [];
  const defer = (callback: () => void): void => void deferred.push(callback);
  const context = {
    runtime: { ...systemRuntime, nowMs: () => 0, after, defer },
    region: "us-west",
    limits: { sessionTimeoutMs: 3_000 },
    onSession: () => undefined,
  } as unknown as PipelineContext;
  const keeper = new SessionKeeper(context, "global", () => undefined);
  keeper.hello();
  after.mock.calls[0]?.[1]();
  keeper.close({ isLeft: false });
  for (const callback of deferred) callback();
  expect(after).toHaveBeenCalledTimes(1);
});
