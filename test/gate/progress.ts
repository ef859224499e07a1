import { writeFileSync } from "node:fs";
import { relative, sep } from "node:path";
import { DefaultReporter, type TestModule, type TestSpecification } from "vitest/node";
import { outcomesOf } from "./outcomes.ts";

type RunEnd = Parameters<DefaultReporter["onTestRunEnd"]>;

/** The progress of one project. */
interface Project {
  /** Number of files remaining. */
  left: number;
  files: number;
  passed: number;
  failed: number;
  skipped: number;
  /** Total run time of the project's files. */
  ms: number;
}

/**
 * Prints a line when a project finishes, and a first cause as soon as a file fails. The slowest
 * files and full failures follow at the end; `gate.mjs` adds the summary.
 */
export default class Progress extends DefaultReporter {
  readonly #projects = new Map<string, Project>();

  constructor() {
    super({ summary: false });
  }

  override onInit(ctx: Parameters<DefaultReporter["onInit"]>[0]): void {
    this.ctx = ctx;
    this.silent ??= ctx.config.silent;
  }

  override onTestRunStart(specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications);
    this.#projects.clear();
    for (const specification of specifications) this.#of(projectOf(specification)).left += 1;
  }

  override printTestModule(module: TestModule): void {
    const name = projectOf(module);
    const project = this.#of(name);
    project.left -= 1;
    project.files += 1;
    project.ms += module.diagnostic().duration;
    for (const test of module.children.allTests()) {
      const { state } = test.result();
      if (state !== "pending") project[state] += 1;
    }
    if (module.state() === "failed") {
      this.log(`${name.padEnd(width)} FAILED ${module.relativeModuleId}`);
      const [test] = module.children.allTests("failed");
      const [error] = test?.result().errors ?? module.errors();
      this.log(`  ${test?.name ?? ""}: ${(error?.stack ?? "").slice(0, causeMax)}`);
    }
    if (project.left === 0) this.log(lineOf(name, project));
  }

  /** Writes the outcomes and costs to the file where `vitest-run.mjs` expects them. */
  override onTestRunEnd(...[modules, errors, reason]: RunEnd): void {
    const report = process.env["MERIDIAN_TEST_REPORT"];
    const outcomes = outcomesOf(modules, errors);
    const costs = modules.flatMap((module) => {
      const meta = module.meta();
      return "cost" in meta ? [[module.moduleId, meta.cost]] : [];
    });
    if (report !== undefined) writeFileSync(report, JSON.stringify({ outcomes, costs }));
    if (modules.length > slowestMax) this.log(slowestOf(modules));
    super.onTestRunEnd(modules, errors, reason);
  }

  override reportTestSummary(): void {}

  #of(name: string): Project {
    const known = this.#projects.get(name);
    if (known !== undefined) return known;
    const fresh = { left: 0, files: 0, passed: 0, failed: 0, skipped: 0, ms: 0 };
    this.#projects.set(name, fresh);
    return fresh;
  }
}

/** Returns a file's project as `--project` names it, even when all sources run as one project. */
function projectOf({ project, moduleId }: TestSpecification | TestModule): string {
  if (project.name !== "sources") return project.name;
  const [, folder = "", below] = relative(project.config.root, moduleId).split(sep);
  return below === undefined ? "repository" : folder;
}

const width = 16;
const causeMax = 800;
const slowestMax = 10;

function slowestOf(modules: readonly TestModule[]): string {
  const lines = modules
    .map((module) => ({ file: relative(".", module.moduleId), ms: module.diagnostic().duration }))
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, slowestMax)
    .map(({ file, ms }) => `${(ms / 1000).toFixed(1).padStart(8)} s  ${file}`);
  return ["", "slowest files", ...lines].join("\n");
}

function lineOf(name: string, { files, passed, failed, skipped, ms }: Project): string {
  const counts = [`${passed} passed`];
  if (failed > 0) counts.push(`${failed} FAILED`);
  if (skipped > 0) counts.push(`${skipped} skipped`);
  const seconds = `${(ms / 1000).toFixed(1)} s`.padStart(8);
  const size = `${files} files`.padStart(10);
  return `${name.padEnd(width)}${seconds}${size}, ${counts.join(", ")}`;
}
