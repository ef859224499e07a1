import { parseArgs } from "node:util";

import { Scratch } from "../system/support/scratch.ts";
import { missingPrograms } from "./clients/programs.ts";
import { plants } from "./plants.ts";
import { type Report, run, type RunOptions } from "./run.ts";

const usage = `Runs real clients of ZooKeeper, etcd and Meridian on the same data under faults, and
checks what they saw.

  npm run robustness -- [--seconds N] [--seed N] [--far] [--still] [--local] [--sites]
                        [--plant NAME] [--keep]

  --seconds  how long faults begin, 120 by default
  --seed     decides faults and operations; by default another one each time
  --far      gives the doors a strict root, whose owner is in another region
  --still    moves no zone, so that far doors use their region's mirror
  --local    like --far --still, with strictReads: local and etcd doors in three regions
  --sites    three voters at distant sites, each with both doors and with clients
  --plant    runs the servers with a bug: ${plants.map(({ name }) => name).join(", ")}
  --keep     keeps data, logs and histories; after a finding they are kept in any case

Exit code: 0 no finding, 1 findings, 2 wrong arguments or missing clients.`;

type Options = Omit<RunOptions, "say" | "scratch"> & { readonly keep: boolean };

process.exitCode = await main();

async function main(): Promise<number> {
  const options = optionsOf();
  if (typeof options === "string") {
    console.error(options);
    return options === usage ? 0 : 2;
  }
  // The scratch directory stops the servers when this process exits.
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
  await using scratch = new Scratch("robustness");
  console.info(`seed ${options.seed}, ${options.seconds} s, in ${scratch.path}`);
  let hasPassed = false;
  try {
    const report = await run({ ...options, scratch, say: (line) => console.info(line) });
    print(report);
    hasPassed = report.findings.length === 0;
    return hasPassed ? 0 : 1;
  } finally {
    if (options.keep || !hasPassed) {
      scratch.keep();
      console.info(`kept: ${scratch.path}`);
    }
  }
}

function print({ findings, counts, errors }: Report): void {
  for (const [error, count] of Object.entries(errors)) console.info(`${count} × ${error}`);
  const checked = Object.entries(counts).map(([check, count]) => `${check} ${count}`);
  console.info(`checked: ${checked.join(", ")}`);
  for (const { check, text } of findings) console.info(`BROKEN ${check}: ${text}`);
  if (findings.length === 0) console.info("no findings");
}

/** Parses the options, or returns the text to print instead of running. */
function optionsOf(): Options | string {
  try {
    const { values } = parseArgs({
      options: {
        seconds: { type: "string", default: "120" },
        seed: { type: "string", default: String(Date.now() % 1_000_000) },
        plant: { type: "string" },
        far: { type: "boolean", default: false },
        still: { type: "boolean", default: false },
        local: { type: "boolean", default: false },
        sites: { type: "boolean", default: false },
        keep: { type: "boolean", default: false },
        help: { type: "boolean", short: "h", default: false },
      },
    });
    if (values.help) return usage;
    const [seconds, seed] = [Number(values.seconds), Number(values.seed)];
    const plant = plants.find(({ name }) => name === values.plant);
    if (!(seconds > 0)) throw new Error(`--seconds ${values.seconds}: expected a number above 0`);
    if (!Number.isSafeInteger(seed)) throw new Error(`--seed ${values.seed}: expected an integer`);
    if (plant?.name !== values.plant) throw new Error(`--plant ${values.plant}: no such bug`);
    const install = missingPrograms();
    if (install !== undefined) return `kazoo or Go is missing: ${install}`;
    const { far: isFar, still: isStill, local: isReadLocally, sites: hasSites, keep } = values;
    return { seconds, seed, plant, isFar, isStill, isReadLocally, hasSites, keep };
  } catch (error) {
    return `${(error as Error).message}\n\n${usage}`;
  }
}
