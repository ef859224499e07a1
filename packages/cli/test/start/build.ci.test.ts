/** Runs the real build, with the real Nx and compiler, in a repository of one small package. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { statSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";

type Run = (command: string, args: string[], env?: NodeJS.ProcessEnv) => void;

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
  const copied = [".gitignore", "nx.json", "tsconfig.base.json", "packages/cli/bin", "test/gate"];
  for (const path of copied) cpSync(join(repository, path), join(root, path), { recursive: true });
  mkdirSync(join(root, "node_modules"));
  for (const name of ["nx", "typescript"]) {
    symlinkSync(join(repository, "node_modules", name), join(root, "node_modules", name));
  }
  save("../../package.json", `{ "name": "small", "workspaces": ["packages/*"] }`);
  save("../../package-lock.json", `{ "lockfileVersion": 3, "packages": { "": {} } }`);
  save("tsconfig.json", `{ "extends": "../../tsconfig.base.json", "include": ["src"] }`);
  save("package.json", `{ "name": "@meridian/cli", "type": "module" }`);
  save("bundle.mjs", bundlerOf("first"));
  save("assets/page.css", "red");
  for (const name of ["a", "b"]) save(`src/${name}.ts`, "export const value = 1;");
  const cache = { NX_CACHE_DIRECTORY: ".nx/cache", NX_WORKSPACE_DATA_DIRECTORY: ".nx/data" };
  const run: Run = (command, args, env = process.env) =>
    void execFileSync(command, args, { cwd: root, env: { ...env, ...cache } });
  const script = (await import(at("bin/build.mjs"))) as { build(run: Run): Promise<void> };
  await script.build(run);
  const build = () => script.build(run);
  return { at, save, run, build, read: (path: string) => readFileSync(at(path), "utf8") };
}

test("an edit of any age compiles only its file", async () => {
  const { at, save, build, read } = await built();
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

test("a build from the cache leaves the bundle's folder in place", async () => {
  const { save, build, read } = await built();
  save("dist/bundle/addon.node", "mapped");
  await build();
  expect(read("dist/bundle/addon.node")).toBe("mapped");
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
  run(process.execPath, ["node_modules/typescript/bin/tsc", "-b", "packages/cli", "--force"]);
  save("src/a.ts", "export const value = 1;");
  await build();
  expect(read("dist/a.js")).toContain("value = 1");
});
