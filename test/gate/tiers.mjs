/** Decides which tier runs a test file, from its place and its recorded cost. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { claims } from "./claims.mjs";

/** A file that takes more processor time, or longer, is left to the daily tier. */
const quickCpuSecondsMax = 2;
const quickSecondsMax = 8;

/** Files that `npm test` runs whatever they cost. They start no program but Node. */
export const alwaysQuick = [
  "test/benchmarks/frames.test.ts",
  "test/simulator/simulator.test.ts",
  "test/system/stores/three-nodes.test.ts",
  // It rests on the flow control of HTTP/2, which differs between releases of Node.
  "packages/transport/test/input/client-calls.test.ts",
];

/** Whether a file runs the built programs. All others import the sources. */
export const isBuilt = (file) => /^test\/(compatibility|programs|system)\//.test(file);

const isPrograms = (file) => file.startsWith("test/programs/");
const isSystem = (file) => file.startsWith("test/system/") || file.endsWith(".slow.test.ts");

/** Whether a file may share its worker, and so its imports, with other files. */
export const sharesWorker = (file) => !isBuilt(file) && !isSystem(file);

function isQuick(file, cost) {
  if (alwaysQuick.includes(file)) return true;
  if (!sharesWorker(file)) return false;
  if (cost === undefined) return true;
  const { seconds, cpuSeconds, processes } = cost;
  return processes === 0 && cpuSeconds <= quickCpuSecondsMax && seconds <= quickSecondsMax;
}

function isDaily(file, cost) {
  if (Object.values(claims).flat().includes(file)) return true;
  return !isQuick(file, cost) && !isSystem(file) && !isPrograms(file);
}

/** The test of membership of each tier. It takes a file and its cost, if that is recorded. */
export const tiers = { quick: isQuick, daily: isDaily, system: isSystem, programs: isPrograms };

/** Lists all test files by their paths from the repository's root, sorted. */
export function testFiles(root) {
  const below = (folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}/${entry.name}`;
      if (!entry.isDirectory()) return path.endsWith(".test.ts") ? [path] : [];
      return /^(node_modules|dist|\..*)$/.test(entry.name) ? [] : below(path);
    });
  return [...below("packages"), ...below("test")].toSorted((a, b) => (a < b ? -1 : 1));
}
