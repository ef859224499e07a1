import { expect, test } from "vitest";
import { draftRequest } from "../src/operations/request.ts";
import { traced } from "../src/tracing.ts";

const traceId = "5".repeat(32);
const spanId = "6".repeat(16);

test.each([
  ["a sampled span", { traceId, spanId, traceFlags: 1 }, `00-${traceId}-${spanId}-01`],
  ["an unsampled span", { traceId, spanId, traceFlags: 0 }, `00-${traceId}-${spanId}-00`],
  ["a tracer that is off", { traceId: "0".repeat(32), spanId: "0".repeat(16), traceFlags: 0 }, ""],
])("the node learns the decision of %s, if there is one", async (_, context, sent) => {
  const span = { spanContext: () => context, setAttribute() {}, setStatus() {}, end() {} };
  const tracer = { startSpan: () => span };
  expect(await traced(tracer, draftRequest(), (it) => Promise.resolve(it))).toBe(sent);
});
