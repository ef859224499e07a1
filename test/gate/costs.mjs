/**
 * What each test file cost when it last passed on this machine, as `meter.ts` measured it. The
 * costs only order and pace a run, so a cache that cannot be read or written is no failure.
 * @typedef {{ seconds: number, processes: number }} Cost
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";

const pathOfCosts = () =>
  join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "meridian-gate/costs.json");

/** @returns {Map<string, Cost>} by the file's path from the repository's root. */
export function readCosts() {
  try {
    const entries = Object.entries(JSON.parse(readFileSync(pathOfCosts(), "utf8")));
    return new Map(entries.filter(([, cost]) => cost.seconds >= 0 && cost.processes >= 0));
  } catch {
    return new Map();
  }
}

/** @param {[string, Cost][]} measured */
export function recordCosts(measured) {
  try {
    // A run in another checkout may read the file meanwhile.
    const part = `${pathOfCosts()}.${process.pid}`;
    mkdirSync(dirname(part), { recursive: true });
    writeFileSync(part, JSON.stringify(Object.fromEntries([...readCosts(), ...measured])));
    renameSync(part, pathOfCosts());
  } catch {
    // The next run guesses.
  }
}
