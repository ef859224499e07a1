/** What Nx makes of a change to this repository. */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { nx, nxVariables } from "./gate/projects.mjs";

const root = resolve(import.meta.dirname, "..");

/** Returns the projects that `nx affected -t test` runs after a change to a file. */
function affectedBy(file: string): string[] {
  const words = ["show", "projects", "--affected", `--files=${file}`, "-t", "test", "--json"];
  const env = { ...process.env, ...nxVariables };
  const output = execFileSync(process.execPath, [nx, ...words], { cwd: root, env });
  return (JSON.parse(output.toString()) as string[]).toSorted();
}

/** Returns a package and all that depend on it, by their manifests. */
function withDependants(name: string): string[] {
  const manifests = globSync("packages/*/package.json", { cwd: root }).map((path) =>
    JSON.parse(readFileSync(join(root, path), "utf8")),
  );
  const found = new Set([name]);
  for (const used of found) {
    for (const manifest of manifests) {
      if (used in { ...manifest.dependencies, ...manifest.devDependencies })
        found.add(manifest.name);
    }
  }
  return [...found].toSorted();
}

test("a change to a package affects its tests and its dependants', and no others", () => {
  const affected = affectedBy("packages/dashboard/src/index.ts");
  const packages = affected.filter((name) => name.startsWith("@meridian/"));
  expect(packages).toEqual(withDependants("@meridian/dashboard"));
  expect(affected).toContain("test-system");
  expect(affected).not.toContain("test-simulator");
});

test("a change to a harness affects the tests of other projects that import it", () => {
  const affected = affectedBy("packages/replica/test/harness/index.ts");
  expect(affected).toEqual(expect.arrayContaining(["@meridian/doors", "test-simulator"]));
  expect(affected).not.toContain("@meridian/tree");
});

test("a change to a test file affects only its own project", () => {
  expect(affectedBy("packages/tree/test/path.test.ts")).toEqual(["@meridian/tree"]);
});
