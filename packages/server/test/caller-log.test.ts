import { expect, test } from "vitest";

import { callerLog } from "../src/observability/caller-log.ts";

test("a caller that keeps trying is logged once a minute, with the number of attempts", () => {
  const lines: object[] = [];
  const drop = (): void => undefined;
  const log = {
    debug: drop,
    info: drop,
    warn: (fields: object) => lines.push(fields),
    error: drop,
  };
  let nowMs = 0;
  const refused = callerLog(log, () => nowMs, "refused a caller");
  const late = { from: "10.0.0.7", reason: "the certificate expired" };
  for (; nowMs < 61_000; nowMs += 1_000) refused(late);
  expect(lines).toEqual([late, { ...late, repeated: 59 }]);
});

test("a flood of different reasons is bounded", () => {
  let lines = 0;
  const drop = (): void => undefined;
  const log = { debug: drop, info: drop, warn: () => (lines += 1), error: drop };
  const refused = callerLog(log, () => 0, "refused a caller");
  for (let port = 0; port < 1_000; port += 1) refused({ from: "10.0.0.7", reason: `${port}` });
  expect(lines).toBe(200);
});
