/**
 * The Nx executor of the test targets. Nx hands it all tasks that are not cached as one batch, so
 * that one scheduler sees the files of all projects.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { filesOf } from "../files.mjs";
import { runFiles } from "../jobs-run.mjs";
import { projectOf, resultOf } from "../projects.mjs";
import { tierOf } from "../tiers.mjs";
import { summaryOf } from "../verdict.mjs";
import { isFailure } from "../vitest-run.mjs";

/** Runs a batch of tasks, and returns the result of each by its ID. */
export async function runBatch(taskGraph, optionsById, _overrides, { root }) {
  // This process outlives an Nx that is killed, and the tests end only with this process.
  process.once("disconnect", () => process.exit(1));
  const tasks = Object.values(taskGraph.tasks);
  const ended = await runTasks(
    root,
    tasks.map(({ id, projectRoot }) => ({ project: projectRoot, tier: optionsById[id].tier })),
  );
  return Object.fromEntries(tasks.map(({ id }, index) => [id, ended[index]]));
}

/** Runs a single task, as Nx asks under `--batch=false`. */
export async function runOne({ tier }, { root, projectName, projectsConfigurations }) {
  const project = projectsConfigurations.projects[projectName].root;
  const [{ success, terminalOutput }] = await runTasks(root, [{ project, tier }]);
  process.stdout.write(terminalOutput);
  return { success };
}

async function runTasks(root, tasks) {
  const startTime = Date.now();
  const isOf = ({ project, tier }, file) => projectOf(file) === project && tierOf(file) === tier;
  const files = filesOf(root).filter((file) => tasks.some((task) => isOf(task, file)));
  const all = await runFiles(root, files);
  return tasks.map((task) => {
    const outcomes = all.filter(({ file }) => isOf(task, file));
    const path = join(root, resultOf(task.project, task.tier));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, JSON.stringify({ startedMs: startTime, outcomes }));
    const success = !outcomes.some(isFailure);
    return { success, terminalOutput: summaryOf(outcomes), startTime, endTime: Date.now() };
  });
}
