import { writeFileSync, writeSync } from "node:fs";
import type { Reporter, TestModule } from "vitest/node";
import { outcomesOf } from "./outcomes.ts";

/** The pipe on which `vitest-run.mjs` expects a line for each file that ends. */
const progressPipe = 3;

type RunEnd = Parameters<NonNullable<Reporter["onTestRunEnd"]>>;

/** Writes what a run has shown to the file where `vitest-run.mjs` expects it. */
export default class GateReporter implements Reporter {
  /** Reports that a file has ended, and the worst of its outcomes. */
  onTestModuleEnd(module: TestModule): void {
    const kinds = new Set(outcomesOf([module], []).map(({ kind }) => kind));
    const kind = (["wrong", "late"] as const).find((one) => kinds.has(one)) ?? "passed";
    const seconds = module.diagnostic().duration / 1000;
    writeSync(progressPipe, `${JSON.stringify({ path: module.moduleId, kind, seconds })}\n`);
  }

  /** Writes the outcomes, and the costs that `meter.ts` has left in each file's metadata. */
  onTestRunEnd(...[modules, errors]: RunEnd): void {
    const costs = modules.flatMap((module) => {
      const cost: unknown = Reflect.get(module.meta(), "cost");
      return cost === undefined ? [] : [[module.moduleId, cost]];
    });
    const report = { outcomes: outcomesOf(modules, errors), costs };
    writeFileSync(process.env["MERIDIAN_TEST_REPORT"] ?? "", JSON.stringify(report));
  }
}
