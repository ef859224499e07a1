/** `npm run test:search`: looks for new failures, with fresh seeds on an overloaded machine. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { Worker } from "node:worker_threads";
import { readArguments, refuse } from "./gate/arguments.mjs";
import { filesOf } from "./gate/files.mjs";
import { spawnTethered } from "./gate/tether.mjs";
import { isBuilt, tierOf, tiers } from "./gate/tiers.mjs";

const usage = `usage: npm run test:search -- [OPTION ...] [WORD ...]

Runs the simulator, the property tests and the real processes of .ci/run, or
the files that have a WORD in their path. Stops after the first red round.

  --rounds N  rounds, each with a fresh seed (default: 1)
  --seed N    the seed of the first round
  --load N    busy threads beside the tests (default: one for each core)`;

const freshSeed = () => randomInt(1, 2 ** 30);
const { values, positionals } = readArguments(usage, {
  rounds: { type: "string", default: "1" },
  seed: { type: "string", default: String(freshSeed()) },
  load: { type: "string", default: String(availableParallelism()) },
});
const rounds = numberOf("rounds", 1);
const firstSeed = numberOf("seed", 1);
const load = numberOf("load", 0);

function numberOf(name, least) {
  if (/^\d+$/.test(values[name]) && Number(values[name]) >= least) return Number(values[name]);
  return refuse(`--${name} takes a whole number of at least ${least}`, usage);
}

const root = resolve(import.meta.dirname, "..");
const takesSeed = (file) => /fast-check"|gate\/seed\.ts"/.test(readFileSync(join(root, file)));
const isSearched = (file) =>
  tiers.includes(tierOf(file)) && (takesSeed(file) || (isBuilt(file) && tierOf(file) === "ci"));
const words = positionals.length > 0 ? positionals : filesOf(root).filter(isSearched);

for (let count = 0; count < load; count += 1) new Worker("for (;;);", { eval: true }).unref();
for (let round = 1, seed = firstSeed; round <= rounds; round += 1, seed = freshSeed()) {
  process.stdout.write(`== round ${round} of ${rounds}, seed ${seed}\n`);
  const { child } = spawnTethered([join(root, "test/run.mjs"), ...words], {
    env: { ...process.env, MERIDIAN_TEST_SEED: String(seed) },
    stdio: "inherit",
  });
  const [status] = await once(child, "exit");
  if (status === 0) continue;
  const again = ["--seed", seed, "--load", load, ...positionals].join(" ");
  if (status === 1) process.stdout.write(`this round again: npm run test:search -- ${again}\n`);
  process.exit(status ?? 1);
}
