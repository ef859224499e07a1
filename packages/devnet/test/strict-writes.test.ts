import { bestPlacement, costOf, type Placement, strictWriteMs } from "@meridian/fleet/latency";
import { measuredRoundTripTimes as times, roundTripMs } from "@meridian/fleet/wan";
import { GlobalMember } from "@meridian/global";
import { type GroupPlan, Scene, SessionClient } from "@meridian/replica/harness";
import { expect, test } from "vitest";

import { regions } from "../src/picture.ts";
import { nearWitnesses, spreadWitnesses, type Witnesses } from "../src/witnesses.ts";

const placed = (witnesses: Witnesses): Placement => ({
  primary: "us-east",
  secondary: "eu-central",
  witnesses: witnesses.map(([, region]) => region),
});

test("a strict write waits for the leader, and there for the faster of the other groups", () => {
  const near = placed(nearWitnesses);
  const spread = placed(spreadWitnesses);
  expect(strictWriteMs(times, near, "us-east")).toBe(10.5);
  expect(strictWriteMs(times, near, "apac")).toBeCloseTo(152.4 + 10.5);
  // Two of the three witnesses must respond.
  expect(strictWriteMs(times, spread, "us-east")).toBe(70.5);
  expect(strictWriteMs(times, { ...near, witnesses: ["apac"] }, "us-east")).toBe(85.6);
});

test("the witnesses of a new platform are where they are nearest to its primary", () => {
  const others = regions.filter((region) => region !== "us-east" && region !== "eu-central");
  const distance = (region: string): number => roundTripMs(times, "us-east", region) ?? Infinity;
  const [nearest] = others.toSorted((a, b) => distance(a) - distance(b));
  expect(placed(nearWitnesses).witnesses).toEqual([nearest, nearest, nearest]);
});

test("the best placement is no worse than any other, and uses three regions", () => {
  for (const callers of [regions, ["apac"], ["eu-west", "eu-central"]]) {
    const best = bestPlacement(times, regions, callers);
    if (best === undefined) throw new Error("seven regions are enough");
    const { primary, secondary, witnesses } = best;
    expect(new Set([primary, secondary, ...witnesses]).size).toBe(3);
    for (const [a, b, c] of [regions, regions.toReversed(), [...regions.slice(3), ...regions]]) {
      if (a === undefined || b === undefined || c === undefined) continue;
      const other = costOf(times, { primary: a, secondary: b, witnesses: [c] }, callers);
      expect(best.meanMs).toBeLessThanOrEqual(other.meanMs);
    }
  }
  expect(bestPlacement(times, ["us-east", "apac"], regions)).toBeUndefined();
});

test("a cluster takes as long as was planned, and hardly longer", async () => {
  const plan: GroupPlan = {
    cluster: "global",
    voters: 0,
    groups: [
      { name: "primary", region: "us-east", voters: 5 },
      { name: "secondary", region: "eu-central", voters: 5 },
      { name: "witness", region: "us-central", voters: 3, witness: true },
    ],
  };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { make: (options) => new GlobalMember(options) });
  const leader = await group.led();
  const groupOf = (node: string) => plan.groups?.find(({ name }) => node.startsWith(name));
  expect(groupOf(leader.place.node)?.region).toBe("us-east");
  for (const [session, from] of ["us-east", "apac", "eu-central"].entries()) {
    const client = new SessionClient(scene, from, session + 1, 60_000);
    const regionOf = (node: string): string => groupOf(node)?.region ?? from;
    const nodes = [...group.names, from];
    for (const a of nodes) {
      for (const b of nodes) {
        const delayMs = (roundTripMs(times, regionOf(a), regionOf(b)) ?? 0) / 2;
        if (a !== b) scene.network.setLink(a, b, { delayMs });
      }
    }
    const near = group.names.find((node) => from === "eu-central" && regionOf(node) === from);
    await client.open(near ?? leader.place.node);
    const plannedMs = strictWriteMs(times, placed(nearWitnesses), from);
    for (let count = 0; count < 10; count += 1) {
      const startedAtMs = scene.clock.nowMs();
      await scene.answered(client.create(`/global/${from}-${count}`));
      const tookMs = scene.clock.nowMs() - startedAtMs;
      expect(tookMs).toBeGreaterThanOrEqual(plannedMs);
      expect(tookMs).toBeLessThan(plannedMs + 3);
      await scene.run(37);
    }
  }
});
