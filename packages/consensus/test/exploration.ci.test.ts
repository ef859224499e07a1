import { expect, test } from "vitest";
import { isJoint } from "../src/index.ts";
import { Explorer } from "./exploration/explorer.ts";
import { openSource } from "./exploration/opened-source.ts";
import { everything, scopes } from "./exploration/scopes.ts";
import { seeded } from "./support/random.ts";
import { sweep } from "./support/sweep.ts";

const source = openSource();

test.each(scopes)("no run refutes a claim within the scope: $name", async (scope) => {
  const statesMax = sweep(scope.statesFew, 2_000_000);
  const finding = new Explorer(await source, scope).explore(statesMax);
  expect(finding.counterexample).toBeUndefined();
  expect(finding.complete || finding.states >= statesMax).toBe(true);
  // An exploration that makes no progress proves nothing.
  expect(Math.min(finding.reached.leaders, finding.reached.committed)).toBeGreaterThan(1);
  expect(finding.reached.joint).toBe(scope.changes.some(isJoint));
});

test("no long random run refutes a claim, with all kinds of events at once", async () => {
  const explorer = new Explorer(await source, everything);
  const finding = explorer.wander(sweep(100, 5000), seeded(1));
  expect(finding.counterexample).toBeUndefined();
  expect(finding.reached).toMatchObject({ joint: true });
  expect(Math.min(finding.reached.leaders, finding.reached.committed)).toBeGreaterThan(4);
});
