import { expect, test } from "vitest";
import { soundTraceparent } from "../src/traces/traces.ts";

const traceId = "5".repeat(32);
const spanId = "6".repeat(16);
const ids = `${traceId}-${spanId}`;

test.each([
  [`00-${ids}-00`, `00-${ids}-00`],
  [`01-${ids}-01`, `00-${ids}-01`],
  [`cc-${ids}-01-later`, `00-${ids}-01`],
  [`cc-${ids}-01later`, ""],
  [`00-${ids}-01-later`, ""],
  [`ff-${ids}-01`, ""],
  [`00-${"0".repeat(32)}-${spanId}-01`, ""],
  [`00-${traceId}-${"0".repeat(16)}-01`, ""],
])("the trace context %s is read as %j", (sent, read) => {
  expect(soundTraceparent(sent)).toBe(read);
});
