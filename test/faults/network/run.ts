import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";

import { Random } from "../../linearizability/support/random.ts";
import type { Programs } from "../../robustness/clients/programs.ts";
import { Crew } from "../../robustness/crew.ts";
import { Findings } from "../../robustness/findings.ts";
import { judgeHistory } from "../../robustness/run.ts";
import { until } from "../../system/support/condition.ts";
import { Wan } from "../../wan/wan.ts";
import { Fleet } from "../fleet.ts";
import { Recorder } from "../recorder.ts";
import { Deployment } from "./deployment.ts";
import { faults } from "./faults.ts";
import { Load } from "./load.ts";
import { NameServer } from "./name-server.ts";
import { describeRecoveries, type Recovery, seconds } from "./recoveries.ts";
import { clients, endpointOf, nameServerAddress, regions, sites } from "./sites.ts";

/** What a run does. */
export interface Plan {
  /** Seeds the order and length of the faults. */
  readonly seed: number;
  /** How long to keep starting faults. Each of `kinds` is injected once regardless. */
  readonly seconds: number;
  /** Names in `faults`. */
  readonly kinds: readonly string[];
  readonly programs: Programs;
}

interface Parts {
  readonly deployment: Deployment;
  readonly names: NameServer;
  readonly fleet: Fleet;
  readonly crew: Crew;
  readonly findings: Findings;
  readonly say: (line: string) => void;
}

/** Some faults end before connections and sessions time out, and some after. */
const holdMs = { min: 6_000, max: 25_000 };
const calmMs = 3_000;
const wholeMsMax = 90_000;

/** Runs the plan, and returns whether it passed. The process needs its own network namespace. */
export async function run(folder: string, plan: Plan, say: Parts["say"]): Promise<boolean> {
  await using wan = await Wan.start(sites);
  wan.join(clients);
  using names = await NameServer.start(nameServerAddress);
  await using deployment = new Deployment(folder, wan, names);
  await deployment.deploy();
  using recorder = new Recorder(join(folder, "history.jsonl"));
  await using load = new Load(deployment, plan.programs, recorder);
  await deployment.whileAlive(load.prepare());
  const [region = ""] = regions;
  const fleet = await until("the topology", 30_000, () => {
    return Fleet.at(endpointOf(region, "native"), { region, tls: deployment.tls });
  });
  const findings = new Findings();
  using crew = new Crew(load.tasks, plan.seed, findings);

  const recoveries = await injectAll(plan, { deployment, names, fleet, crew, findings, say });

  if (findings.all.length === 0) await crew.stops();
  judgeHistory(findings, "linearizable", recorder);
  const broken = [
    ...deployment.dead.map((node) => `${node} ended by itself; see its log`),
    ...findings.all.map(({ check, text }) => `${check}: ${text}`),
  ];
  const report = { seed: plan.seed, recoveries, operations: recorder.tally, broken };
  writeFileSync(join(folder, "report.json"), `${JSON.stringify(report, null, 2)}\n`);
  const { applied, refused, unknown } = recorder.tally;
  say(describeRecoveries(recoveries));
  say(`operations: ${applied} done, ${refused} refused, ${unknown} of unknown fate`);
  const passed = "passed: the history is linearizable, no process died, and every fault healed";
  say(broken.length === 0 ? passed : ["FAILED:", ...broken].join("\n  "));
  return broken.length === 0;
}

/** Injects rounds of all kinds, until the time is over or a fault does not heal. */
async function injectAll(plan: Plan, parts: Parts): Promise<readonly Recovery[]> {
  const random = new Random(plan.seed);
  const recoveries: Recovery[] = [];
  await parts.deployment.whileAlive(parts.crew.advances());
  const endMs = performance.now() + plan.seconds * 1_000;
  const isOver = (): boolean => recoveries.length >= plan.kinds.length && performance.now() > endMs;
  const round: string[] = [];
  while (parts.findings.all.length === 0 && !isOver()) {
    if (round.length === 0) round.push(...plan.kinds);
    const [kind = ""] = round.splice(random.below(round.length), 1);
    try {
      recoveries.push(await parts.deployment.whileAlive(inject(kind, random, parts)));
    } catch (error) {
      parts.findings.note("progress", `${kind}: ${inspect(error)}`);
    }
    await sleep(calmMs);
  }
  return recoveries;
}

async function inject(kind: string, random: Random, parts: Parts): Promise<Recovery> {
  const { deployment, names, fleet, crew, findings, say } = parts;
  const { region: leading } = await fleet.leaderOf("global");
  const other = random.pick(regions.filter((region) => region !== leading));
  const untilServed = async (when: string, prefix = ""): Promise<number> => {
    const sinceMs = performance.now();
    const isServed = await crew.advances(({ name }) => name.startsWith(prefix));
    const tookMs = performance.now() - sinceMs;
    const outcome = isServed ? "served" : "NOT served";
    say(`  ${when}: ${outcome} in ${seconds(tookMs)}, last ${crew.slowest}`);
    return tookMs;
  };
  say(`${new Date().toISOString()} ${kind}; ${leading} leads`);
  const startedMs = performance.now();
  await faults[kind]?.({
    deployment,
    names,
    leading,
    other,
    holdMs: holdMs.min + random.below(holdMs.max - holdMs.min),
    untilSdkServed: async (when) => {
      await untilServed(when, "sdk");
    },
  });
  const endedMs = performance.now();
  const servedMs = await untilServed(`after its ${seconds(endedMs - startedMs)}`);
  const lacks = await fleet.untilWhole(wholeMsMax, () => {});
  if (lacks !== "") findings.note("progress", `not whole after ${kind}: ${lacks}`);
  return { kind, servedMs, wholeMs: performance.now() - endedMs };
}
