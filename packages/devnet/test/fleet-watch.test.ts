import { expect, test } from "vitest";

import { type NodeState, waitingFor } from "../src/fleet-watch.ts";

test("a node that is not ready for two reasons counts once", () => {
  const mirrors = [{ origin: "global", connected: false }];
  const states = [
    { node: { name: "a" }, serving: false, status: { leader: "", mirrors } },
    { node: { name: "b" }, serving: true, status: { leader: "b", mirrors } },
  ] as unknown as NodeState[];
  expect(waitingFor(states)).toEqual({
    serving: ["a has no leader"],
    settling: ["b has no fresh mirror of global"],
  });
});
