/**
 * Divides test files into targets. A target is one run of vitest, and the unit that Nx remembers.
 * @typedef {object} Target
 * @property {string} folder The folder of its Nx project.
 * @property {string} name Its name in that project.
 * @property {string} label What the gate prints. No other target has the same.
 * @property {string} tier
 * @property {string[]} files
 * @property {number} processes The most that the files start at once.
 * @property {boolean} isAlone Whether it needs the machine to itself.
 * @property {number} seconds The expected duration.
 */
import { basename, dirname } from "node:path/posix";
import { sharesWorker, tierOf, tiers } from "./tiers.mjs";

/**
 * Files that need the machine to themselves, however few processes they start. That holds for
 * their further rows in the release tier too.
 */
export const alone = [
  // It packs the programs again that other files run.
  "test/system/installed.test.ts",
  // They saturate all cores, and expect no timeout.
  "test/system/cluster/saturation.test.ts",
  "test/system/cluster/scale.test.ts",
  "test/system/large-answers.test.ts",
  "test/system/stores/flood.test.ts",
  "test/system/neighbours/neighbours.test.ts",
  "test/system/regions/shared.test.ts",
  // It bounds the memory at rest. Starved nodes retry and elect, and keep that garbage.
  "test/system/regions/lifecycle.test.ts",
  // Tests of etcd's suite have deadlines of a second or less, which ignore the load.
  "test/programs/etcd/own-tests.test.ts",
  // On a starved machine, an election is not needless, and a failover outlasts a door's patience.
  "test/programs/region-loss/failover.test.ts",
  "test/system/failover/losses.test.ts",
  "test/system/failover/sick-site.test.ts",
  "test/system/failover/strains.test.ts",
  // It would count a wait for the processor as a link.
  "test/system/surroundings/link-crossings.test.ts",
];

/**
 * Returns the targets that run each test among `files` once, the longest first. Files that share a
 * worker form one target for each tier of a package or a folder of `test`. Any other is its own.
 * @returns {Target[]}
 */
export function targetsOf(files, costs) {
  const targets = new Map();
  for (const file of files.filter((one) => tiers.includes(tierOf(one)))) {
    const place = placeOf(file);
    const target = targets.get(place.label) ?? { ...place, files: [], processes: 0, seconds: 0 };
    const { seconds, processes } = costs.get(file) ?? guessCost(file);
    target.files.push(file);
    target.seconds += seconds;
    target.processes = Math.max(target.processes, processes);
    targets.set(place.label, target);
  }
  return [...targets.values()].toSorted((a, b) => b.seconds - a.seconds);
}

function placeOf(file) {
  const tier = tierOf(file);
  const top = file.split("/", 2).join("/");
  if (sharesWorker(file)) {
    return { folder: top, name: tier, label: `${top} (${tier})`, tier, isAlone: false };
  }
  const folder = dirname(file);
  const name = `${tier}-${basename(file, ".test.ts")}`;
  const isAlone = alone.includes(file.replace(".release.", "."));
  return { folder, name, label: file, tier, isAlone };
}

/** What a file is taken to cost until it is recorded. */
function guessCost(file) {
  return sharesWorker(file) ? { seconds: 1, processes: 0 } : { seconds: 60, processes: 8 };
}

/** The folder for the output and the results of runs on this release of Node. */
export const results = `.test-results/node-${process.versions.node.split(".")[0]}`;

/** Returns the path, without an extension, of a target's output and result. */
export function stemOf({ label }) {
  return `${results}/${label.replaceAll(/[/ ]/g, "_").replaceAll(/[()]/g, "")}`;
}
