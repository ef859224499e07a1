import { basename } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { projectOf } from "./progress.ts";

/** Names of the files that take longest: begun last, each would run on while a core idles. */
const longest: ReadonlySet<string> = new Set([
  "clocks",
  "compatibility",
  "convergence",
  "counts",
  "damage-sweep",
  "differential",
  "exploration",
  "faults",
  "kafka",
  "leader-kills",
  "patroni",
  "silence",
  "simulation",
  "simulator",
  "slow-links",
  "system-calls",
  "systems",
  "torn-tail",
  "version-2",
]);

/** Begins with the files that take longest, and goes on project by project. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      longest.has(basename(moduleId).split(".")[0] ?? "") ? 0 : 1;
    const sorted = await super.sort(files);
    return sorted.toSorted((a, b) => rank(a) - rank(b) || projectOf(a).localeCompare(projectOf(b)));
  }
}
