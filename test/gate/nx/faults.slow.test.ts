/** Runs the gate, with the real Nx, while its checkout, its cache or its process is in trouble. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { truncateSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { until } from "../../system/support/condition.ts";
import { Checkout } from "../checkout.ts";

const file = "test/one/a.test.ts";
const passes = `test("a", () => {});`;
const cacheOf = ({ home }: Checkout) => join(home, ".cache/meridian-gate");

function planted(code: string): Checkout {
  const checkout = new Checkout();
  checkout.plant(file, `import * as fs from "node:fs";\n${code}`);
  return checkout;
}

test("a file is an input whatever its name, and even if git ignores it", async () => {
  const checkout = planted(passes);
  checkout.write("test/one/.gitignore", "ignored*\n");
  const names = ["ignored.txt", "a[1] (copy) {a,b}.txt", "data.tgz", "dist/v.txt"];
  for (const name of names) checkout.write(`test/one/${name}`, "\n");
  await checkout.test([]);
  for (const name of names) {
    checkout.write(`test/one/${name}`, "\n");
    expect({ name, ...(await checkout.test([])) }).toMatchObject({ name, status: 0, ran: [file] });
  }
  checkout.plant("test/one/ignored.test.ts", `test("a", () => expect(1).toBe(2));`);
  expect(await checkout.test([])).toMatchObject({ status: 1 });
});

test("a result is stored although npx has set the mode of the command", async () => {
  const checkout = planted(`test("a", () => fs.chmodSync("packages/cli/bin/meridian.js", 0o644));`);
  checkout.write("packages/cli/bin/meridian.js", "\n");
  expect(await checkout.test([])).toMatchObject({ status: 0, ran: [file] });
  expect(await checkout.test([])).toMatchObject({ status: 0, ran: [] });
});

test("every way to read what is not hashed fails, and a named folder is hashed", async () => {
  const reads = {
    stream: "fs.createReadStream(page).toArray()",
    open: "fs.closeSync(fs.openSync(page))",
    handle: "(await fs.promises.open(page)).close()",
    callback: "new Promise((done) => fs.readFile(page, done))",
    list: "fs.readdirSync(folder)",
    "copy-file": `fs.copyFileSync(page, process.env.HOME + "/page")`,
    copy: `fs.promises.cp(folder, process.env.HOME + "/folder", { recursive: true })`,
  };
  const tests = Object.entries(reads).map(
    ([name, read]) => `test("${name}", async () => {
      const folder = ["docs", "${name}"].join("/"), page = folder + ["/page", "md"].join(".");
      await ${read};
    });`,
  );
  const others = `test("b", () => {
    fs.readFileSync("left.tgz");
    fs.readdirSync("docs/named/");
  });`;
  const checkout = planted([...tests, others].join("\n"));
  const refused = [...Object.keys(reads).map((name) => `docs/${name}/page.md`), "left.tgz"];
  for (const path of [...refused, "docs/named/page.md"]) checkout.write(path, "\n");
  const { output } = await checkout.test([]);
  const listed = [...output.matchAll(/^ {2}reads (\S+), which/gm)].map(([, path]) => path);
  expect(listed).toEqual(refused);
});

test("a target that starts after its failing file has gone does not pass", async () => {
  const checkout = new Checkout();
  // Nx starts six targets for each core. Each of them removes the failing files of all.
  const folders = Array.from({ length: 7 }, (_, index) => `test/s${index}`);
  const removal = `for (let n = 0; n < 7; n++)
    rmSync("test/s" + n + "/bad.test.ts", { force: true })`;
  for (const folder of folders) {
    checkout.plant(`${folder}/a.test.ts`, `import { rmSync } from "node:fs"; ${removal};${passes}`);
    checkout.plant(`${folder}/bad.test.ts`, `test("a", () => expect(1).toBe(2));`);
  }
  const oneCore = join(checkout.home, "one-core.cjs");
  checkout.write(oneCore, `require("node:os").availableParallelism = () => 1;`);
  expect(await checkout.test([], { NODE_OPTIONS: `--require ${oneCore}` })).toMatchObject({
    status: 1,
  });
  expect(readdirSync(cacheOf(checkout))).toEqual([]);
});

test("a failure removes the earlier pass", async () => {
  const checkout = planted(`test("a", () => expect(run).toBe(1));`);
  expect(await checkout.test([])).toMatchObject({ status: 0 });
  expect(await checkout.test(["--fresh"])).toMatchObject({ status: 1 });
  expect(await checkout.test([])).toMatchObject({ status: 1, ran: [file] });
});

test("a damaged result is absent, and a subfolder of the cache does no harm", async () => {
  const checkout = planted(passes);
  const cache = cacheOf(checkout);
  await checkout.test([]);
  for (const name of readdirSync(cache)) truncateSync(join(cache, name), 100);
  mkdirSync(join(cache, "old"));
  utimesSync(join(cache, "old"), 0, 0);
  const again = await checkout.test([]);
  expect(again).toMatchObject({ status: 0, ran: [file] });
  expect(again.output).toContain("it is damaged, so its target runs again");
  expect(await checkout.test([])).toMatchObject({ status: 0, ran: [] });
});

test("a cache that vanishes is made again, and one that takes nothing is named", async () => {
  const checkout = planted(`test("a", () => {
    if (run === 1) fs.rmSync(process.env.HOME + "/.cache", { recursive: true });
  });`);
  expect(await checkout.test([])).toMatchObject({ status: 0 });
  expect(readdirSync(cacheOf(checkout))).toHaveLength(1);
  rmSync(cacheOf(checkout), { recursive: true });
  writeFileSync(cacheOf(checkout), "");
  const { status, output } = await checkout.test([]);
  expect(output).toContain(`cache: cannot store a result in ${cacheOf(checkout)}: EEXIST`);
  expect([status, output]).toEqual([0, expect.stringContaining("vitest: 1 passed")]);
});

test("a temporary folder too long for a socket is refused", async () => {
  const checkout = planted(passes);
  const TMPDIR = join(checkout.home, "x".repeat(100));
  mkdirSync(TMPDIR);
  expect(await checkout.test([], { TMPDIR })).toMatchObject({ status: 2, ran: [] });
});

test.for([
  ["SIGTERM", "--quick"],
  ["SIGKILL", "--quick"],
  ["SIGKILL", "one"],
] as const)("%s of the gate of %s ends a blocked worker and its child", async ([signal, word]) => {
  const checkout = planted(`import { spawn } from "node:child_process";
    test("a", () => {
      process.on("SIGTERM", () => {});
      fs.writeFileSync(process.env.HOME + "/part", process.pid + " " + spawn("sleep", ["600"]).pid);
      fs.renameSync(process.env.HOME + "/part", process.env.HOME + "/pids");
      block();
    });`);
  const read = (name: string) => readFileSync(join(checkout.home, name), "utf8");
  const ended = checkout.test([word]);
  await until("the test blocks", 60_000, () => existsSync(`${checkout.home}/pids`) || undefined);
  process.kill(Number(read("gate")), signal);
  expect((await ended).status).not.toBe(0);
  const pids = read("pids").split(" ");
  const areGone = () => pids.every((pid) => !existsSync(`/proc/${pid}/cwd`));
  await until("both end", 20_000, () => areGone() || undefined);
});
