/** The causal token that a caller of plain gRPC takes from an error. */
import { refusalToken } from "@meridian/calls";
import { decodeToken, encodeToken } from "@meridian/client/rules";
import { expect, test } from "vitest";
import { expectKnownIssue } from "./known-issue.ts";

/** Whether an error's causal token lacks a cluster that its caller has seen. */
function dropsCluster(clusterCount: number): boolean {
  const seen = Array.from({ length: clusterCount }, (_, at) => {
    return { cluster: `region-number-${at}`, incarnation: 1, index: 1_000_000 };
  });
  const reached = seen.with(0, { ...seen[0]!, index: 1_000_001 });
  const token = refusalToken(encodeToken(seen), encodeToken(reached));
  return token !== "" && decodeToken(token).length < clusterCount;
}

test("an error's causal token covers all that its caller has seen", () => {
  expect(dropsCluster(10)).toBe(false);
  expectKnownIssue("An error shortens a long causal token without a mark", dropsCluster(150), {
    right: false,
    wrong: true,
  });
});
