import { expect, test } from "vitest";
import type { Configuration, NodeId, Timing } from "../src/index.ts";
import { majority } from "../src/index.ts";
import type { Counts, SimulationOptions } from "./support/simulation.ts";
import { Simulation } from "./support/simulation.ts";
import { sweep } from "./support/sweep.ts";

const timing: Timing = {
  electionTicks: 10,
  electionJitterTicks: 10,
  heartbeatTicks: 2,
  leaseTicks: 10,
};

const names = (prefix: string, count: number): NodeId[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at + 1}`);

const global: Configuration = {
  groups: [
    { name: "primary", voters: names("p", 5), weight: 1 },
    { name: "secondary", voters: names("s", 5), weight: 1 },
    { name: "witness", voters: names("w", 3), weight: 1 },
  ],
  learners: [],
  witnesses: names("w", 3),
  outgoingGroups: [],
  autoLeave: false,
};

/** The same groups with fewer members, which reach the same states sooner. */
const small: Configuration = {
  ...global,
  groups: [
    { name: "primary", voters: names("p", 1), weight: 1 },
    { name: "secondary", voters: names("s", 1), weight: 1 },
    { name: "witness", voters: names("w", 1), weight: 1 },
  ],
  witnesses: names("w", 1),
};

function patience(id: NodeId): Timing {
  if (id.startsWith("p")) return timing;
  return { ...timing, electionTicks: id.startsWith("s") ? 15 : 25 };
}

/** Runs all seeds in a long sweep, fewer in a daily run. A failure names its seed. */
function explore(
  seedsMax: number,
  ticks: number,
  options: Omit<SimulationOptions, "seed">,
): Counts {
  const seeds = sweep(Math.min(50, seedsMax), seedsMax);
  const total: Record<string, number> = {};
  for (let seed = 1; seed <= seeds; seed++) {
    try {
      const simulation = new Simulation({ ...options, seed });
      simulation.runFaults(ticks);
      simulation.converge(600);
      for (const [name, count] of Object.entries(simulation.counts)) {
        total[name] = (total[name] ?? 0) + Number(count);
      }
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
  return total as unknown as Counts;
}

/**
 * Checks that the runs exercised every kind of event. A run that exercised nothing proves nothing.
 */
function expectKinds(counts: Counts, except: readonly (keyof Counts)[]): void {
  const missing = Object.entries(counts).filter(([, count]) => count === 0);
  expect(missing.map(([name]) => name).toSorted()).toEqual(except);
}

test("three voters stay safe through faults and converge after them", () => {
  const configuration = majority(names("n", 3));
  const counts = explore(150, 400, { configuration, timing: () => timing });
  expectKinds(counts, ["changes", "leaseReads", "siteCommits", "witnessLeads"]);
});

test("five voters and two learners stay safe through faults and converge after them", () => {
  const configuration = majority(names("n", 5), names("l", 2));
  const counts = explore(80, 400, { configuration, timing: () => timing });
  expectKinds(counts, ["changes", "leaseReads", "siteCommits", "witnessLeads"]);
});

test("three groups of one voter, one a witness, stay safe and converge", () => {
  const counts = explore(150, 400, { configuration: small, timing: patience });
  expectKinds(counts, ["changes", "leaseReads"]);
});

test("thirteen voters in three groups stay safe through faults and converge after them", () => {
  const counts = explore(50, 400, { configuration: global, timing: patience });
  expectKinds(counts, ["changes", "leaseReads"]);
});

test.each([1, 3])("three sites of %i full voters stay safe, with readers at each", (count) => {
  const groups = global.groups.map((group) => ({ ...group, voters: group.voters.slice(0, count) }));
  const configuration = { ...global, groups, witnesses: [] };
  const counts = explore(500, 400, { configuration, timing: () => timing });
  expectKinds(counts, ["changes", "leaseReads", "witnessLeads"]);
});

test("sites stay safe beside members of an earlier release, which may lead", () => {
  const groups = global.groups.map((group) => ({ ...group, voters: group.voters.slice(0, 3) }));
  const [configuration, earlier] = [{ ...global, groups, witnesses: [] }, ["p1", "s1", "s2"]];
  const counts = explore(200, 400, { configuration, timing: () => timing, earlier });
  expectKinds(counts, ["changes", "leaseReads", "witnessLeads"]);
});

test("members change safely through joint configurations, and the rest converges", () => {
  const configuration = majority(names("n", 3));
  const counts = explore(150, 400, { configuration, timing: () => timing, pool: names("n", 6) });
  expectKinds(counts, ["leaseReads", "siteCommits", "witnessLeads"]);
});

test("members change safely through learners, with leases on clocks of different speeds", () => {
  const configuration = majority(names("n", 3));
  const pool = names("n", 6);
  const options = { configuration, timing: () => timing, pool, guarded: true, leases: true };
  expectKinds(explore(100, 400, options), ["siteCommits", "witnessLeads"]);
});

test("groups change their voters, come and go, and hold leadership, safely", () => {
  const configuration = {
    ...global,
    groups: global.groups.map((group) => ({ ...group, voters: group.voters.slice(0, 2) })),
    witnesses: names("w", 2),
  };
  const pool = [...names("p", 3), ...names("s", 3), ...names("w", 3)];
  expectKinds(explore(80, 400, { configuration, timing: patience, pool }), ["leaseReads"]);
});

test("three groups with leases stay safe and converge", () => {
  const options = { configuration: small, timing: patience, leases: true };
  expectKinds(explore(100, 400, options), ["changes", "siteCommits"]);
});
