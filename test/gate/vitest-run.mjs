/** Runs test files in a process of vitest. */
import { createWriteStream, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { createInterface } from "node:readline";
import { spawnTethered } from "./tether.mjs";

const vitest = resolve(import.meta.dirname, "../../node_modules/vitest/vitest.mjs");

/** The configuration of vitest, from the repository's root. */
export const config = "test/vitest.config.ts";

/**
 * Runs the files, and returns their outcomes (`outcomes.ts`), at least one for each, and their
 * costs. Output goes to `name`.log. After `secondsMax`, the run is
 * ended, because vitest's own limits cannot end a test that blocks its thread.
 */
export async function runVitest(root, files, { options, name, secondsMax, onFileEnd }) {
  const list = `${name}.${process.pid}.files`;
  const report = `${name}.${process.pid}.report`;
  const log = `${name}.log`;
  rmSync(report, { force: true });
  writeFileSync(list, files.join("\n"));
  const words = ["run", "--config", config, "--maxWorkers=1", "--allowOnly=false", ...options];
  const { child, end } = spawnTethered([vitest, ...words], {
    cwd: root,
    env: { ...withoutNx(process.env), MERIDIAN_TEST_FILES: list, MERIDIAN_TEST_REPORT: report },
    stdio: ["ignore", "pipe", "pipe", "pipe"],
  });
  const unfinished = new Set(files);
  createInterface(child.stdio[3]).on("line", (line) => {
    const { path, ...progress } = JSON.parse(line);
    unfinished.delete(relative(root, path));
    onFileEnd({ file: relative(root, path), ...progress });
  });
  let isOverdue = false;
  const limit = setTimeout(() => {
    isOverdue = true;
    end();
  }, secondsMax * 1000);
  const code = await copyOutput(child, log);
  clearTimeout(limit);
  const reported = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")) : {};
  const { outcomes = [], costs = [] } = reported;
  for (const path of [list, report]) rmSync(path, { force: true });
  const fail = (file, reason) => outcomes.push({ file, test: "", kind: "wrong", reason });
  if (isOverdue) {
    // The results of the files that did end are lost with the report.
    for (const file of files) {
      const what = unfinished.has(file) ? "it" : "a file of its job";
      fail(join(root, file), `${what} did not end within ${secondsMax} s`);
    }
  } else {
    for (const file of files.map((one) => join(root, one))) {
      if (outcomes.some((outcome) => outcome.file === file)) continue;
      fail(file, `no test of it ran; vitest exited with ${code}`);
    }
  }
  if (code !== 0 && !outcomes.some(isFailure)) fail("", `vitest exited with ${code}`);
  const logs = [relative(root, log)];
  return {
    outcomes: outcomes.map((one) => ({ ...one, file: one.file && relative(root, one.file), logs })),
    costs: costs.map(([file, cost]) => [relative(root, file), cost]),
  };
}

/**
 * Leaves out what Nx sets for its tasks, so that a test sees the same variables however it is
 * started. The places of the cache stay, for a test that runs `npm start`.
 */
function withoutNx(variables) {
  const isOfTask = (name) => /^(NX_(?!.*_DIRECTORY$).*|FORCE_COLOR|LERNA_PACKAGE_NAME)$/.test(name);
  return Object.fromEntries(Object.entries(variables).filter(([name]) => !isOfTask(name)));
}

/** Whether an outcome makes the run red, unless a repetition makes up for it. */
export const isFailure = ({ kind }) => kind === "wrong" || kind === "late";

/** Copies a child's output until it exits, and returns its status. */
async function copyOutput(child, log) {
  const file = createWriteStream(log);
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk) => file.write(chunk));
  const code = await new Promise((done) => {
    child.once("error", () => done(1));
    // Do not wait for `close`: a process that a test leaked would keep the pipes open.
    child.once("exit", (status) => setImmediate(done, status ?? 1));
  });
  for (const stream of child.stdio) stream?.destroy();
  await new Promise((done) => file.end(done));
  return code;
}
