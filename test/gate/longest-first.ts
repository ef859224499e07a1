import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { readCosts } from "./costs.mjs";

/** If it started last, a file that takes longer would keep running while other cores idle. */
const longSeconds = 10;

/** Runs the long files first, then the rest folder by folder. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const costs = readCosts();
    const rank = ({ moduleId }: TestSpecification): number =>
      Math.max(longSeconds, costs.get(relative(this.ctx.config.root, moduleId))?.seconds ?? 0);
    return files.toSorted((a, b) => rank(b) - rank(a) || a.moduleId.localeCompare(b.moduleId));
  }
}
