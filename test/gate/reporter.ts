import { existsSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Reporter } from "vitest/node";
import { isInCheckout } from "./files.mjs";
import { outcomesOf } from "./outcomes.ts";

const root = resolve(import.meta.dirname, "../..");

type RunEnd = Parameters<NonNullable<Reporter["onTestRunEnd"]>>;

/** Writes what a run has shown to the file where `vitest-run.mjs` expects it. */
export default class GateReporter implements Reporter {
  /** Adds what the setup files have left in each file's metadata to the outcomes. */
  onTestRunEnd(...[modules, errors]: RunEnd): void {
    const metadata = (key: string) =>
      modules.flatMap((module) => {
        const value: unknown = Reflect.get(module.meta(), key);
        return value === undefined ? [] : [[module.moduleId, value]];
      });
    const outcomes = outcomesOf(modules, errors);
    // The files of a run share their imports, so the first stands for all.
    const imports = modules.slice(0, 1).map(({ moduleId, viteEnvironment }) => {
      const files = [...(viteEnvironment?.moduleGraph.fileToModulesMap.keys() ?? [])];
      return [moduleId, files.filter((file) => isInCheckout(root, file) && existsSync(file))];
    });
    const report = { outcomes, costs: metadata("cost"), reads: [...metadata("reads"), ...imports] };
    writeFileSync(process.env["MERIDIAN_TEST_REPORT"] ?? "", JSON.stringify(report));
  }
}
