import type { Pipeline, Principal } from "@meridian/serving";
import { errorCodeNumber } from "@meridian/wire";
import { expect, test } from "vitest";

import { DebugLog } from "../src/observability/debug-log.ts";

const caller = { way: "zookeeper", address: "10.0.0.7:4000", identities: ["digest:ann:hash"] };

function logging(level: string) {
  const lines: object[] = [];
  const clock = { ms: 0, nowMs: () => clock.ms };
  const log = { level, debug: (fields: object) => void lines.push(fields) };
  const pipeline: Pick<Pipeline, "onRefusal" | "storeAt"> = {
    onRefusal: undefined,
    storeAt: () => undefined,
  };
  const debugLog = new DebugLog(log, pipeline, clock);
  const refuse = (code: "NO_NODE" | "OVERLOADED"): void =>
    pipeline.onRefusal?.(caller as unknown as Principal, "get", errorCodeNumber(code));
  return { lines, clock, log, pipeline, debugLog, refuse };
}

test("requests call the log only while its level is debug or trace", () => {
  const { log, pipeline, debugLog } = logging("trace");
  expect(pipeline.onRefusal).toBeDefined();
  for (const level of ["info", "debug", "silent"]) {
    log.level = level;
    debugLog.followLevel();
    expect([level, pipeline.onRefusal !== undefined]).toEqual([level, level === "debug"]);
  }
});

test("a flood of one refusal is bounded and counted, and hides no other", () => {
  const { lines, clock, refuse } = logging("debug");
  for (let count = 0; count < 1_000; count += 1) refuse("NO_NODE");
  refuse("OVERLOADED");
  clock.ms = 1_000;
  refuse("NO_NODE");
  const line = { client: caller.address, way: "zookeeper", operation: "get" };
  expect(lines.slice(20)).toEqual([
    { ...line, code: "OVERLOADED" },
    { ...line, code: "NO_NODE", skipped: 980 },
  ]);
});
