/** Runs the gate, with the real vitest, on suites that have planted failures. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

/** Code that each planted file starts with. `run` is 1 the first time that the file runs. */
const prelude = `import { appendFileSync, readFileSync } from "node:fs";
appendFileSync(import.meta.filename + ".runs", "x");
const run = readFileSync(import.meta.filename + ".runs").length;
const hang = () => new Promise(() => {});
const deadline = Object.assign(new Error("no answer"), { code: "DEADLINE" });
`;

function gate(files: Record<string, string>, CI = "", starts = 1) {
  const root = mkdtempSync(join(tmpdir(), "meridian-gate-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, "suite"));
  const pathOf = (name: string) => join(root, "suite", `${name}.test.mjs`);
  for (const [name, code] of Object.entries(files)) writeFileSync(pathOf(name), prelude + code);
  const reporters = [join(import.meta.dirname, "progress.ts")];
  const config = { globals: true, isolate: false, reporters };
  writeFileSync(
    join(root, "config.mjs"),
    `import { readFileSync } from "node:fs";
    const include = readFileSync(process.env.MERIDIAN_TEST_FILES, "utf8").split("\\n");
    export default { test: { ...${JSON.stringify(config)}, include } };`,
  );
  const paths = Object.keys(files).map((name) => `suite/${name}.test.mjs`);
  const run = { root, config: "config.mjs", results: "results", resumes: starts > 1, files: paths };
  const program = `import { runGate } from ${JSON.stringify(join(import.meta.dirname, "gate.mjs"))};
    process.env.GATE = process.pid;
    const jobOf = (files) => ({ files, workers: 1, processes: Infinity });
    const jobsOf = (left) => (${run.resumes} ? left.map((file) => [file]) : [left]).map(jobOf);
    await runGate({ ...${JSON.stringify(run)}, jobsOf });`;
  const start = () =>
    spawnSync(process.execPath, ["--input-type=module", "-e", program], {
      env: { PATH: process.env["PATH"], CI },
      encoding: "utf8",
    });
  const { status, stdout } = Array.from({ length: starts }, start).at(-1)!;
  const listed = (word: string) =>
    [...stdout.matchAll(new RegExp(`^${word}: suite/([\\w-]+)`, "gm"))]
      .map(([, name = ""]) => name)
      .toSorted();
  const runsOf = (name: string) => readFileSync(`${pathOf(name)}.runs`).length;
  return { status, listed, runsOf, closing: stdout.trimEnd().split("\n").at(-1) };
}

test("a wrong answer in one run of ten fails, in whatever form, and is not repeated", () => {
  const files = {
    assertion: `test("a", () => expect(run % 10).not.toBe(1));`,
    thrown: `test("a", () => { if (run === 1) throw new Error("two holders"); });`,
    "missed-event": `test("a", () => { if (run === 1) throw new Error("not within 9 ms: all"); });`,
    "own-retry": `let tries = 0; test("a", { retry: 1 }, () => expect(++tries).toBe(2));`,
    "stray-promise": `test("a", async () => {
      if (run === 1) void Promise.reject(new Error("lost"));
      await new Promise((resolve) => setTimeout(resolve, 20));
    });`,
    hook: `describe("d", () => { afterAll(() => expect(run).toBe(2)); test("a", () => {}); });`,
    "wrong-then-late": `test("a", () => { expect.soft(run).toBe(2); throw deadline; });`,
  };
  const { status, listed, runsOf } = gate(files);
  expect(status).toBe(1);
  expect(listed("failed")).toEqual(Object.keys(files).toSorted());
  expect(Object.keys(files).map(runsOf)).toEqual(Object.keys(files).map(() => 1));
});

test("a test that ran out of time is repeated once, and listed", () => {
  const { status, listed, closing } = gate({
    "in-hook": `beforeAll(() => { if (run === 1) throw new Error("setup", { cause: deadline }); });
      test("a", () => {});`,
    slow: `test("a", { timeout: run === 1 ? 20 : 0 }, () => (run === 1 ? hang() : undefined));`,
  });
  expect(listed("repeated")).toEqual(["in-hook", "slow"]);
  expect([status, closing]).toEqual([0, "vitest: 3 passed, 0 failed, 0 skipped"]);
});

test("a repetition fails on a second timeout, and on a wrong answer of any test", () => {
  const { status, listed, runsOf } = gate({
    always: `test("a", () => { throw deadline; });`,
    neighbour: `test("a", () => { if (run === 1) throw deadline; });
      test("b", () => expect(run).toBe(1));`,
  });
  expect([status, listed("failed")]).toEqual([1, ["always", "neighbour"]]);
  expect(runsOf("always")).toBe(2);
});

test("an interrupted run resumes with the outcomes that it had, failures included", () => {
  const files = {
    passed: `test("a", () => {});`,
    wrong: `test("a", () => expect(run).toBe(2));`,
    interrupted: `test("a", () => run === 1 && process.kill(+process.env.GATE) && hang());`,
    waiting: `test("a", () => {});`,
  };
  const { status, listed, runsOf, closing } = gate(files, "", 2);
  expect(Object.keys(files).map(runsOf)).toEqual([1, 1, 2, 1]);
  expect([status, listed("failed")]).toEqual([1, ["wrong"]]);
  expect(closing).toBe("vitest: 3 passed, 1 failed, 0 skipped");
});

test("a file without an outcome fails", () => {
  const { status, listed } = gate({ crash: `test("a", () => process.kill(process.ppid, 9));` });
  expect([status, listed("failed")]).toEqual([1, ["crash"]]);
});

test("under CI=true, only an expected skip passes", () => {
  const files = {
    expected: `test("a", ({ skip }) => skip("needs the permission to mount a tmpfs"));`,
    missing: `test("a", ({ skip }) => skip("needs etcd"));`,
  };
  const [local, ci] = [gate(files), gate(files, "true")];
  expect([local.status, local.listed("skipped")]).toEqual([0, ["expected", "missing"]]);
  expect([ci.status, ci.listed("failed")]).toEqual([1, ["missing"]]);
});
