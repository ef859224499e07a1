/** Runs the gate, with the real vitest, on suites that have planted failures. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Checkout } from "./checkout.ts";

/** Runs planted files as one job of the quick tier. */
async function gate(files: Record<string, string>, CI = "") {
  const checkout = new Checkout();
  const pathOf = (name: string) => `test/suite/${name}.test.ts`;
  for (const [name, code] of Object.entries(files)) checkout.plant(pathOf(name), code);
  const { status, output } = await checkout.test(["suite"], { CI });
  const listed = (word: string) =>
    [...output.matchAll(new RegExp(`^${word}: test/suite/([\\w-]+)`, "gm"))]
      .map(([, name = ""]) => name)
      .toSorted();
  const runsOf = (name: string) => checkout.runs().filter((file) => file === pathOf(name)).length;
  return { status, listed, runsOf, closing: output.trimEnd().split("\n").at(-1) };
}

test("a wrong answer in one run of ten fails, in whatever form, and is not repeated", async () => {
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
  const { status, listed, runsOf } = await gate(files);
  expect(status).toBe(1);
  expect(listed("failed")).toEqual(Object.keys(files).toSorted());
  expect(Object.keys(files).map(runsOf)).toEqual(Object.keys(files).map(() => 1));
});

test("a test that ran out of time is repeated once, and listed", async () => {
  const { status, listed, closing } = await gate({
    "in-hook": `beforeAll(() => { if (run === 1) throw new Error("setup", { cause: deadline }); });
      test("a", () => {});`,
    slow: `test("a", { timeout: run === 1 ? 20 : 0 }, () => (run === 1 ? hang() : undefined));`,
  });
  expect(listed("repeated")).toEqual(["in-hook", "slow"]);
  expect([status, closing]).toEqual([0, "vitest: 3 passed, 0 failed, 0 skipped"]);
});

test("a repetition fails on a second timeout, and on a wrong answer of any test", async () => {
  const { status, listed, runsOf } = await gate({
    always: `test("a", () => { throw deadline; });`,
    neighbour: `test("a", () => { if (run === 1) throw deadline; });
      test("b", () => expect(run).toBe(1));`,
  });
  expect([status, listed("failed")]).toEqual([1, ["always", "neighbour"]]);
  expect(runsOf("always")).toBe(2);
});

test("a file without an outcome fails", async () => {
  const { status, listed } = await gate({
    crash: `test("a", () => process.kill(process.ppid, 9));`,
  });
  expect([status, listed("failed")]).toEqual([1, ["crash"]]);
});

test("under CI=true, only an expected skip passes", async () => {
  const files = {
    expected: `test("a", ({ skip }) => skip("needs the permission to mount a tmpfs"));`,
    missing: `test("a", ({ skip }) => skip("needs etcd"));`,
  };
  const local = await gate(files);
  const ci = await gate(files, "true");
  expect([local.status, local.listed("skipped")]).toEqual([0, ["expected", "missing"]]);
  expect([ci.status, ci.listed("failed")]).toEqual([1, ["missing"]]);
});

test("a quick test that starts a process fails", async () => {
  const code = `test("a", () => void process.getBuiltinModule("child_process").execSync("true"));`;
  const { status, listed } = await gate({ starter: code });
  expect([status, listed("failed")]).toEqual([1, ["starter"]]);
});

test("every kind of skip is listed, and fails under CI=true", async () => {
  const files = {
    bare: `test("a", ({ skip }) => skip());`,
    "no-body": `test("a");`,
    option: `test("a", { ["skip"]: true }, () => {});`,
    ...Object.fromEntries(
      ["skip", "todo", "skipIf(true)", "runIf(false)"].flatMap((how, index) => [
        [`test-${index}`, `test.${how}("a", () => {});`],
        [`suite-${index}`, `describe.${how}("d", () => test("a", () => {}));`],
      ]),
    ),
    "suite-empty": `describe["todo"]("d"); test("a", () => {});`,
  };
  const names = Object.keys(files).toSorted();
  const local = await gate(files);
  const ci = await gate(files, "true");
  expect([local.status, local.listed("skipped")]).toEqual([0, names]);
  expect([ci.status, ci.listed("failed")]).toEqual([1, names]);
});

test("a test that shuts out the others fails", async () => {
  const { status, listed } = await gate({ only: `test["only"]("a", () => {}); test("b", hang);` });
  expect([status, listed("failed")]).toEqual([1, ["only"]]);
});

test("a name filter fails if it matches nothing, and what it leaves out is no skip", async () => {
  const checkout = new Checkout();
  const code = `describe("d", () => { test("a", () => {}); test("b", hang); });`;
  checkout.plant("test/suite/a.test.ts", code);
  expect(await checkout.test(["-t", "^d > a$"], { CI: "true" })).toMatchObject({ status: 0 });
  expect(await checkout.test(["-t", "nosuch"])).toMatchObject({ status: 2 });
});

test("a file that blocks its thread is ended and named", async () => {
  const checkout = new Checkout();
  checkout.plant("test/suite/a.test.ts", `test("a", { timeout: 1 }, block);`);
  const { status, output } = await checkout.test(["suite"], { MERIDIAN_TEST_LIMIT_SECONDS: "2" });
  expect(status).toBe(1);
  expect(output).toContain("a.test.ts: an error outside of its tests\n  it did not end within 2 s");
});

test("each file prints a line, and records its cost, even over a damaged record", async () => {
  const checkout = new Checkout();
  const costs = join(checkout.home, ".cache/meridian-gate/costs.json");
  checkout.write(costs, "{ damaged");
  checkout.plant("test/suite/a.test.ts", `test("a", () => {});`);
  checkout.plant("test/suite/b.test.ts", `test("b", () => expect(1).toBe(2));`);
  const { output } = await checkout.test(["suite"]);
  expect(output).toMatch(/\d\/2 ok +[\d.]+ s test\/suite\/a.test.ts\n/);
  expect(output).toMatch(/\d\/2 FAILED +[\d.]+ s test\/suite\/b.test.ts\n/);
  expect(JSON.parse(readFileSync(costs, "utf8"))).toEqual({
    "test/suite/a.test.ts": { seconds: expect.any(Number), processes: 0 },
  });
});
