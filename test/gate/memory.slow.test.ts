/** Runs the gate, with the real Nx, and changes one input of each kind. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { until } from "../system/support/condition.ts";
import { Checkout } from "./checkout.ts";

const core = "packages/core/test/core.test.ts";
const upper = "packages/upper/test/upper.test.ts";
const apart = "packages/apart/test/apart.ci.test.ts";
const system = "test/system/page.test.ts";
const all = [apart, core, upper, system];
const passes = `test("a name with \\u2028 in it", () => {});\n`;
const tiers = ["--quick", "--ci", "--full"];

/** `upper` depends on `core`. The system test reads a page, and names a script of its support. */
function platform(home?: string): Checkout {
  const checkout = new Checkout(home);
  checkout.addPackage("core");
  checkout.addPackage("upper", ["core"]);
  checkout.addPackage("apart");
  checkout.plant(core, passes);
  checkout.plant(upper, `import "../../core/test/support.ts";\n${passes}`);
  checkout.plant(apart, passes);
  checkout.plant(system, `readFileSync("docs/read.md");\nconst script = "script.ts";\n${passes}`);
  const others = ["packages/core/test/support.ts", "test/system/script.ts", "docs/read.md"];
  for (const path of [...others, "docs/unread.md"]) checkout.write(path, "\n");
  return checkout;
}

test(
  "a change reruns the targets whose input it is, and no others",
  { timeout: 900_000 },
  async () => {
    const checkout = platform();
    expect(await checkout.test(tiers)).toMatchObject({ status: 0, ran: all });
    const program = join(checkout.home, ".cache/meridian-programs/consul/conda-meta/consul-9.json");
    const changes = {
      "docs/unread.md": [],
      "docs/read.md": [system],
      "packages/core/src/index.ts": [core, upper, system],
      "packages/upper/src/new.ts": [upper, system],
      [core]: [core],
      "packages/core/test/support.ts": [upper],
      "test/system/script.ts": [system],
      [program]: [apart, system],
      "package-lock.json": all,
      "test/gate/outcomes.ts": all,
      "protos/of-an-unknown.kind": all,
    };
    for (const [path, ran] of Object.entries(changes)) {
      checkout.write(path, "\n");
      const run = await checkout.test(tiers);
      expect({ path, ...run }).toMatchObject({ path, status: 0, ran });
      expect(run.output).toContain(
        `${ran.length} run, ${4 - ran.length} remembered\nvitest: 4 passed`,
      );
    }
  },
);

test("another clone remembers, but not with --fresh, another seed or another Node", async () => {
  const single = (home?: string) => {
    const checkout = new Checkout(home);
    checkout.plant("test/one/one.test.ts", passes);
    return checkout;
  };
  const first = single();
  await first.test(["--fresh"]);
  const second = single(first.home);
  expect(await second.test([])).toMatchObject({ status: 0, ran: [] });
  const again = { status: 0, ran: ["test/one/one.test.ts"] };
  expect(await second.test(["--fresh"])).toMatchObject(again);
  expect(await second.test([], { MERIDIAN_TEST_SEED: "7" })).toMatchObject(again);
  const release = join(first.home, "release.cjs");
  const withRelease = { NODE_OPTIONS: `--require ${release}` };
  second.write(release, "\n");
  await second.test([], withRelease);
  second.write(
    release,
    `Object.defineProperty(process, "version", { value: process.version + "1" });`,
  );
  expect(await second.test([], withRelease)).toMatchObject(again);
});

test("no result is stored after a failure, or with an undeclared or changing input", async () => {
  const checkout = new Checkout();
  checkout.write("docs/hidden.md", "\n");
  checkout.write("docs/edited.md", "\n");
  checkout.write("test/support/hidden.ts", "export {};\n");
  const files = {
    "test/edits/a.test.ts": `test("a", () => run > 1 || appendFileSync("docs/edited.md", "x"));`,
    "test/imports/a.test.ts": `test("a", () => import(["../support/hidden", "ts"].join(".")));`,
    "test/reads/a.test.ts": `test("a", () => void readFileSync(["docs/hidden", "md"].join(".")));`,
    "test/wrong/a.test.ts": `test("a", () => expect(1).toBe(2));`,
  };
  for (const [path, code] of Object.entries(files)) checkout.plant(path, code);
  const { output } = await checkout.test([]);
  expect(output).toContain("not remembered: docs/edited.md changed during the run");
  expect(output).toContain("reads docs/hidden.md, which is not among its inputs");
  expect(output).toContain("reads test/support/hidden.ts, which is not among its inputs");
  const cache = readdirSync(join(checkout.home, ".cache/meridian-gate"));
  expect(cache).toEqual([]);
  expect(await checkout.test([])).toMatchObject({ status: 1, ran: Object.keys(files) });
});

test.for(["SIGINT", "SIGKILL"])(
  "a run that %s ends loses only the running target",
  async (signal) => {
    const checkout = new Checkout();
    const cache = join(checkout.home, ".cache/meridian-gate");
    const worker = join(checkout.home, "worker");
    checkout.plant("test/passed/a.test.ts", passes);
    const hangs = `run > 1 || (appendFileSync("${worker}", String(process.pid)), hang())`;
    checkout.plant("test/running/a.test.ts", `test("a", () => ${hangs});`);
    const interrupted = checkout.test([]);
    const isKept = () => readdirSync(cache).some((name) => /^\w+$/.test(name));
    await until("one target is done", 60_000, () => (existsSync(worker) && isKept()) || undefined);
    process.kill(Number(readFileSync(join(checkout.home, "gate"), "utf8")), signal);
    expect((await interrupted).status).not.toBe(0);
    const isGone = () => !existsSync(`/proc/${readFileSync(worker, "utf8")}/cwd`);
    await until("the running test ends", 10_000, () => isGone() || undefined);
    const resumed = await checkout.test([]);
    expect(resumed).toMatchObject({ status: 0, ran: ["test/running/a.test.ts"] });
    expect(resumed.output).toContain("vitest: 2 passed, 0 failed, 0 skipped");
  },
);
