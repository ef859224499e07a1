/** Runs the real build, with the real compiler, in a repository of one small package. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { statSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";

type Run = (command: string, args: string[]) => void;

const repository = resolve(import.meta.dirname, "../../../..");

/** Stands for the real bundler: it writes its own mark, and an asset. */
const bundlerOf = (mark: string) => `import * as fs from "node:fs";
fs.mkdirSync("packages/cli/dist/bundle", { recursive: true });
const asset = fs.readFileSync("packages/cli/assets/page.css", "utf8");
fs.writeFileSync("packages/cli/dist/bundle/meridian.cjs", "${mark} " + asset);`;

/** Returns a built repository. Its `save` gives a file a time long before any build. */
async function built() {
  const root = mkdtempSync(join(tmpdir(), "build-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const at = (path: string) => join(root, "packages/cli", path);
  const save = (path: string, text: string) => {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), text);
    utimesSync(at(path), 1_000, 1_000);
  };
  const copied = ["tsconfig.base.json", "packages/cli/bin"];
  for (const path of copied) cpSync(join(repository, path), join(root, path), { recursive: true });
  symlinkSync(join(repository, "node_modules"), join(root, "node_modules"));
  save("../tsconfig.json", `{ "files": [], "references": [{ "path": "./cli" }] }`);
  save("tsconfig.json", `{ "extends": "../../tsconfig.base.json", "include": ["src"] }`);
  save("package.json", `{ "type": "module" }`);
  save("bundle.mjs", bundlerOf("first"));
  save("assets/page.css", "red");
  for (const name of ["a", "b"]) save(`src/${name}.ts`, "export const value = 1;");
  const run: Run = (command, args) => void execFileSync(command, args, { cwd: root });
  const script = (await import(at("bin/build.mjs"))) as { build(run: Run): Promise<void> };
  await script.build(run);
  const build = (runner = run) => script.build(runner);
  return { at, save, run, build, read: (path: string) => readFileSync(at(path), "utf8") };
}

test("an unchanged build runs nothing, and an edit of any age compiles only its file", async () => {
  const { at, save, build, read } = await built();
  await build(() => expect.unreachable());
  const writtenMs = statSync(at("dist/b.js")).mtimeMs;
  save("src/a.ts", "export const value = 2;");
  await build();
  expect(read("dist/a.js")).toContain("value = 2");
  expect(statSync(at("dist/b.js")).mtimeMs).toBe(writtenMs);
});

test("the bundle follows its script and its assets", async () => {
  const { save, build, read } = await built();
  save("bundle.mjs", bundlerOf("second"));
  await build();
  expect(read("dist/bundle/meridian.cjs")).toBe("second red");
  save("assets/page.css", "blue");
  await build();
  expect(read("dist/bundle/meridian.cjs")).toBe("second blue");
});

test("a source that is saved during the build is built", async () => {
  const { save, run, build, read } = await built();
  save("src/a.ts", "export const value = 2;");
  const saves = ["export const value = 3;"];
  await build((command, args) => {
    run(command, args);
    for (const text of saves.splice(0)) save("src/a.ts", text);
  });
  expect(read("dist/a.js")).toContain("value = 3");
});

test("the output of a deleted source is removed", async () => {
  const { at, build } = await built();
  rmSync(at("src/b.ts"));
  await build();
  expect(["a", "b"].map((name) => existsSync(at(`dist/${name}.js`)))).toEqual([true, false]);
});

test("an edit that the compiler alone has built does not outlast its undoing", async () => {
  const { save, run, build, read } = await built();
  save("src/a.ts", "export const value = 2;");
  run(process.execPath, ["node_modules/typescript/bin/tsc", "-b", "packages", "--force"]);
  save("src/a.ts", "export const value = 1;");
  await build();
  expect(read("dist/a.js")).toContain("value = 1");
});

test("a file in a package of another language causes no build", async () => {
  const { save, build } = await built();
  save("../python/src/__pycache__/client.pyc", "byte code");
  await build(() => expect.unreachable());
});
