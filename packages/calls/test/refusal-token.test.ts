/** The causal token that a caller of plain gRPC takes from an error. */
import { decodeToken, encodeToken, Marks } from "@meridian/client/rules";
import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { afterRefusal, refusalToken } from "../src/router/refusal-token.ts";

/** A caller's positions, and the token of an error that has advanced the first of them. */
function refusedWith(clusterCount: number) {
  const seen = Array.from({ length: clusterCount }, (_, at) => {
    return { cluster: `region-number-${1_000 + at}`, incarnation: 1, index: 1_000_000 };
  });
  const reached = seen.with(0, { ...seen[0]!, index: 1_000_001 });
  const marks = new Marks();
  marks.noteZones(7);
  const given = marks.encodeWith(seen);
  return { given, reached, token: refusalToken(given, marks.encodeWith(reached)) };
}

test("an error's causal token covers all that its caller has seen", () => {
  const { token, reached } = refusedWith(10);
  expect(decodeToken(token)).toEqual(reached);
});

test("a shortened causal token is refused by itself", () => {
  const { token } = refusedWith(150);
  expect(token.length).toBeLessThan(100);
  expect(() => decodeToken(token)).toThrow(/BAD_ARGUMENTS.*pass your earlier causal token to Sync/);
});

test("a shortened causal token counts once a library has merged it into its own", () => {
  const { reached } = refusedWith(150);
  const mark = { cluster: "~partial", incarnation: 1, index: 1 };
  expect(decodeToken(encodeToken([...reached, mark]))).toEqual(reached);
});

test("a recipe keeps its positions and marks after a step's shortened causal token", () => {
  const { given, reached, token: causalToken } = refusedWith(150);
  const merged = afterRefusal(given, new MeridianError("NO_NODE", "gone", { causalToken }));
  const marks = new Marks();
  marks.observe(merged);
  expect([decodeToken(merged), marks.zonesVersion]).toEqual([reached, 7]);
});
