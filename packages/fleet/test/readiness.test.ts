import { StatusResponse } from "@meridian/wire";
import { expect, test } from "vitest";

import { parseFleet } from "../src/deployment/fleet.ts";
import { pendingStep } from "../src/deployment/readiness.ts";

const fleet = parseFleet("fleet.yaml", "platform: a\naddress: '{node}:1'\nregions: { eu: {} }");

test.each([
  [{}, { matchIndex: 5_000 }, undefined],
  [{}, { matchIndex: 3_999 }, "to catch up"],
  [{}, { active: false }, "to catch up"],
  [{ leader: "" }, {}, "to find a leader"],
  [{ recovering: true }, {}, "to join its cluster"],
  [{ node: "eu-2.2", state: "learner" }, { node: "eu-2.2" }, "to become a voter"],
  [{ ageMs: 2 ** 40 }, {}, "to serve: eu-2 has not caught up with eu since it started"],
  [
    { leader: "eu-2", alarms: [{ kind: "disk-stalled", text: "stalled" }] },
    {},
    "to serve: stalled",
  ],
  [{ role: "edge" }, {}, "to serve: the edge eu-2 has no mirror yet"],
])("a member with %j, which its leader sees as %j, has yet %s", async (own, seen, step) => {
  const member = { node: "eu-2", leader: "eu-1", cluster: "eu", ageMs: 1, ...own };
  const members = [{ node: "eu-2", active: true, matchIndex: 5_000, ...seen }];
  const leader = { node: "eu-1", commitIndex: 5_000, members };
  const found = await pendingStep(fleet, "eu-2", ({ name }) => {
    const sent = StatusResponse.encode(name === "eu-1" ? leader : member);
    return Promise.resolve(StatusResponse.decode(sent));
  });
  expect(found).toBe(step);
});
