import { parseArgs } from "node:util";

import { Scratch } from "../system/support/scratch.ts";
import { faults } from "./network/faults.ts";
import { runNetworkScenario, whyNoNetworkScenario } from "./network/scenario.ts";
import { describeReport } from "./report.ts";
import { run } from "./run.ts";

const usage = `Runs checked reads and writes on a local platform while faults go on, and judges what
the clients saw.

  npm run faults -- [--seconds N] [--seed N] [--profile full|compact] [--keep]
  npm run faults -- --scenario network [--seconds N] [--seed N] [--fault NAME]... [--keep]

  --scenario processes, by default; network: faults of packets, addresses, DNS and disks
  --fault    only this fault of the network; by default all, each at least once
  --seconds  how long faults begin, 300 by default; the end takes up to two minutes more
  --seed     decides the faults; by default another one each time, printed at the beginning
  --profile  full, by default: a process for every node; compact: one for every site
  --keep     keep data, logs, history and report; after a failure they are kept in any case

Exit code: 0 everything as promised, 1 not, 2 wrong arguments or a missing program.

Examples:
  npm run faults -- --seconds 300
  npm run faults -- --seconds 60 --seed 7 --keep`;

process.exitCode = await main();

async function main(): Promise<number> {
  const options = optionsOf();
  if (typeof options === "string") {
    console.error(options);
    return options === usage ? 0 : 2;
  }
  const { seconds, seed, profile, keep, scenario, kinds } = options;
  // The scratch directory's exit handler stops the platform when this process exits.
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.once(signal, () => process.exit(130));
  await using scratch = new Scratch("faults");
  console.info(`seed ${seed}, ${seconds} s, in ${scratch.path}`);
  let isKept = keep;
  if (keep) scratch.keep();
  try {
    const hasPassed = await (scenario === "network"
      ? runNetworkScenario(scratch.path, { seed, seconds, kinds })
      : runProcesses(scratch, { seed, seconds, profile }));
    isKept ||= !hasPassed;
    return hasPassed ? 0 : 1;
  } catch (error) {
    isKept = true;
    throw error;
  } finally {
    if (isKept) {
      scratch.keep();
      const given = process.argv.slice(2).join(" ");
      console.info(`kept: ${scratch.path}
judge again: npm run judge -- ${scratch.path}/*.jsonl
same faults: npm run faults -- ${given.includes("--seed") ? given : `${given} --seed ${seed}`}`);
    }
  }
}

async function runProcesses(
  scratch: Scratch,
  options: Pick<Options, "profile" | "seconds" | "seed">,
): Promise<boolean> {
  const report = await run({ ...options, scratch, say: (line) => console.info(line) });
  console.info(describeReport(report));
  return report.broken.length === 0;
}

interface Options {
  readonly scenario: "network" | "processes";
  readonly kinds: readonly string[];
  readonly seconds: number;
  readonly seed: number;
  readonly profile: "compact" | "full";
  readonly keep: boolean;
}

function optionsOf(): Options | string {
  try {
    const { values } = parseArgs({
      options: {
        scenario: { type: "string", default: "processes" },
        fault: { type: "string", multiple: true },
        seconds: { type: "string", default: "300" },
        seed: { type: "string", default: String(Date.now() % 1_000_000) },
        profile: { type: "string", default: "full" },
        keep: { type: "boolean", default: false },
        help: { type: "boolean", short: "h", default: false },
      },
    });
    if (values.help) return usage;
    const seconds = Number(values.seconds);
    const seed = Number(values.seed);
    if (!(seconds > 0)) return `--seconds ${values.seconds}: expected a number above 0\n\n${usage}`;
    if (!Number.isSafeInteger(seed)) return `--seed ${values.seed}: expected a whole number`;
    const { profile, keep } = values;
    if (profile !== "full" && profile !== "compact") return `--profile ${profile}: full or compact`;
    const chosen = scenarioOf(values.scenario, values.fault);
    return typeof chosen === "string" ? chosen : { seconds, seed, profile, keep, ...chosen };
  } catch (error) {
    return `${(error as Error).message}\n\n${usage}`;
  }
}

function scenarioOf(
  scenario: string,
  kinds: readonly string[] | undefined,
): Pick<Options, "kinds" | "scenario"> | string {
  if (scenario === "processes") {
    return kinds === undefined ? { scenario, kinds: [] } : "--fault needs --scenario network";
  }
  if (scenario !== "network") return `--scenario ${scenario}: processes or network`;
  const all = Object.keys(faults);
  const unknown = kinds?.find((kind) => !all.includes(kind));
  if (unknown !== undefined) return `--fault ${unknown}: one of ${all.join(", ")}`;
  return whyNoNetworkScenario() ?? { scenario, kinds: kinds ?? all };
}
