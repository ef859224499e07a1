/** Runs test files in a process of vitest. */
import { spawn } from "node:child_process";
import { createWriteStream, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { constants } from "node:os";
import { join, relative, resolve } from "node:path";

const vitest = resolve(import.meta.dirname, "../../node_modules/vitest/vitest.mjs");
const signals = ["SIGINT", "SIGTERM", "SIGHUP"];

/** The configuration of vitest, from the repository's root. */
export const config = "test/vitest.config.ts";

/**
 * Runs the files, and returns their outcomes (`outcomes.ts`), at least one for each, their costs,
 * and the paths that they have read. Output goes to `name`.log.
 */
export async function runVitest(root, files, options, name) {
  const list = `${name}.${process.pid}.files`;
  const report = `${name}.${process.pid}.report`;
  const log = `${name}.log`;
  rmSync(report, { force: true });
  writeFileSync(list, files.join("\n"));
  const words = ["run", "--config", config, "--maxWorkers=1", ...options];
  const child = spawn(process.execPath, [vitest, ...words], {
    cwd: root,
    env: { ...process.env, MERIDIAN_TEST_FILES: list, MERIDIAN_TEST_REPORT: report },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const code = await copyOutput(child, log);
  const reported = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")) : {};
  const { outcomes = [], costs = [], reads = [] } = reported;
  for (const path of [list, report]) rmSync(path, { force: true });
  const fail = (file, reason) => outcomes.push({ file, test: "", kind: "wrong", reason });
  for (const file of files.map((one) => join(root, one))) {
    if (outcomes.some((outcome) => outcome.file === file)) continue;
    fail(file, `no test of it ran; vitest exited with ${code}`);
  }
  if (code !== 0 && !outcomes.some(isFailure)) fail("", `vitest exited with ${code}`);
  const logs = [relative(root, log)];
  return {
    outcomes: outcomes.map((one) => ({ ...one, file: one.file && relative(root, one.file), logs })),
    costs: costs.map(([file, cost]) => [relative(root, file), cost]),
    reads: reads.map(([file, paths]) => [
      relative(root, file),
      paths.map((path) => relative(root, path)),
    ]),
  };
}

/** Whether an outcome makes the run red, unless a repetition makes up for it. */
export const isFailure = ({ kind }) => kind === "wrong" || kind === "late";

/** Copies a child's output until it exits, and returns its status. A signal ends both processes. */
async function copyOutput(child, log) {
  let interrupted = "";
  const forward = (signal) => child.kill((interrupted = signal));
  // Each running target listens.
  process.setMaxListeners(0);
  for (const signal of signals) process.on(signal, forward);
  const file = createWriteStream(log);
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk) => file.write(chunk));
  const code = await new Promise((done) => {
    child.once("error", () => done(1));
    // Do not wait for `close`: a process that a test leaked would keep the pipes open.
    child.once("exit", (status) => setImmediate(done, status ?? 1));
  });
  child.stdout.destroy();
  child.stderr.destroy();
  await new Promise((done) => file.end(done));
  for (const signal of signals) process.off(signal, forward);
  if (interrupted !== "") process.exit(128 + constants.signals[interrupted]);
  return code;
}
