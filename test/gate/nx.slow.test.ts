/** Runs the gate, with the real Nx, while its inputs change or its process is in trouble. */
import { existsSync, readFileSync } from "node:fs";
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

/** The command depends on `upper`, and that on `core`. The test of `apart` imports from `test`. */
function platform(): Checkout {
  const checkout = new Checkout();
  checkout.addPackage("core");
  checkout.addPackage("upper", ["core"]);
  checkout.addPackage("cli", ["upper"]);
  checkout.addPackage("apart");
  checkout.plant(core, passes);
  checkout.plant(upper, `import "../../core/test/support.ts";\n${passes}`);
  checkout.plant(apart, `import "../../../test/model/model.ts";\n${passes}`);
  checkout.plant(system, passes);
  for (const path of ["packages/core/test/support.ts", "test/model/model.ts"]) {
    checkout.write(path, "\n");
  }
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
      LICENSE: [],
      "docs/page.md": [system],
      "packages/core/src/index.ts": [core, upper, system],
      "packages/upper/src/new.ts": [upper, system],
      [core]: [core],
      "packages/core/test/support.ts": [core, upper, system],
      "test/model/model.ts": [apart],
      [program]: [apart, system],
      "package-lock.json": all,
      "test/gate/outcomes.ts": all,
      "protos/new.proto": all,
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

test("no result is remembered with --fresh, another seed or another Node", async () => {
  const checkout = new Checkout();
  checkout.plant("test/one/one.test.ts", passes);
  const release = join(checkout.home, "release.cjs");
  const variables = { NODE_OPTIONS: `--require ${release}` };
  checkout.write(release, "\n");
  await checkout.test([], variables);
  expect(await checkout.test([], variables)).toMatchObject({ status: 0, ran: [] });
  const again = { status: 0, ran: ["test/one/one.test.ts"] };
  expect(await checkout.test(["--fresh"], variables)).toMatchObject(again);
  expect(await checkout.test([], { ...variables, MERIDIAN_TEST_SEED: "7" })).toMatchObject(again);
  const change = `Object.defineProperty(process, "version", { value: process.version + "1" });`;
  checkout.write(release, change);
  expect(await checkout.test([], variables)).toMatchObject(again);
});

test("a failure stops no other target, and only its own runs again", async () => {
  const checkout = new Checkout();
  const [wrong, right] = ["test/one/a.test.ts", "test/two/a.test.ts"];
  checkout.plant(wrong, `test("a", () => expect(1).toBe(2));`);
  checkout.plant(right, passes);
  const first = await checkout.test([]);
  expect(first).toMatchObject({ status: 1, ran: [wrong, right] });
  expect(first.output).toMatch(/\nvitest: 1 passed, 1 failed, 0 skipped\n$/);
  expect(await checkout.test([])).toMatchObject({ status: 1, ran: [wrong] });
});

test("a new test that git ignores is not taken to have passed", async () => {
  const checkout = new Checkout();
  checkout.write(".gitignore", "ignored*\n");
  checkout.plant("test/one/a.test.ts", passes);
  expect(await checkout.test([])).toMatchObject({ status: 0 });
  checkout.plant("test/one/ignored.test.ts", `test("a", () => expect(1).toBe(2));`);
  expect(await checkout.test([])).toMatchObject({ status: 1 });
});

test.for([
  ["SIGTERM", "--quick"],
  ["SIGKILL", "--quick"],
  ["SIGKILL", "one"],
] as const)("%s of the gate of %s ends a blocked worker and its child", async ([signal, word]) => {
  const checkout = new Checkout();
  const code = `import { spawn } from "node:child_process";
    import * as fs from "node:fs";
    test("a", () => {
      process.on("SIGTERM", () => {});
      fs.writeFileSync(process.env.HOME + "/part", process.pid + " " + spawn("sleep", ["600"]).pid);
      fs.renameSync(process.env.HOME + "/part", process.env.HOME + "/pids");
      block();
    });`;
  checkout.plant("test/one/a.test.ts", code);
  const read = (name: string) => readFileSync(join(checkout.home, name), "utf8");
  const ended = checkout.test([word]);
  await until("the test blocks", 60_000, () => existsSync(`${checkout.home}/pids`) || undefined);
  process.kill(Number(read("gate")), signal);
  expect((await ended).status).not.toBe(0);
  const pids = read("pids").split(" ");
  const areGone = () => pids.every((pid) => !existsSync(`/proc/${pid}/cwd`));
  await until("both end", 20_000, () => areGone() || undefined);
});
