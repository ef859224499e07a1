import { basename } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { projectOf } from "./progress.ts";

/** The slowest test files. If started last, each would keep running while other cores idle. */
const longest: ReadonlySet<string> = new Set([
  "clocks",
  "compatibility",
  "contention",
  "convergence",
  "counts",
  "damage-sweep",
  "differential",
  "exploration",
  "faults",
  "home-loss",
  "kafka",
  "leader-kills",
  "lone-guard",
  "other-languages",
  "patroni",
  "silence",
  "simulation",
  "simulator",
  "slow-links",
  "system-calls",
  "systems",
  "torn-tail",
  "version-2",
  "waiters",
  "write-acks",
]);

/** Runs the slowest files first, then the rest project by project. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      longest.has(basename(moduleId).split(".")[0] ?? "") ? 0 : 1;
    const sorted = await super.sort(files);
    return sorted.toSorted((a, b) => rank(a) - rank(b) || projectOf(a).localeCompare(projectOf(b)));
  }
}
