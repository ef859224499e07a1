/** An older Node gets one line from each entry point. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

const pretence = `Object.defineProperty(process.versions, "node", { value: "22.1.0" })`;

test.for([
  ["start.mjs", "dev"],
  ["start.mjs", "test"],
  ["meridian.js", "--help"],
] as const)("%s %s refuses an older Node before it parses another file", ([entry, word]) => {
  const root = mkdtempSync(join(tmpdir(), "old-node-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const bin = join(root, "packages/cli/bin");
  cpSync(join(import.meta.dirname, "../../bin"), bin, { recursive: true });
  writeFileSync(join(root, "package.json"), `{ "type": "module" }`);
  const others = readdirSync(bin).filter((name) => ![entry, "node-version.cjs"].includes(name));
  for (const name of others) writeFileSync(join(bin, name), "syntax of a later Node");
  const words = ["--import", `data:text/javascript,${pretence}`, join(bin, entry), word];
  expect(spawnSync(process.execPath, words, { encoding: "utf8" })).toMatchObject({
    status: 1,
    stdout: "",
    stderr: "Meridian needs Node 26 or later, and this is Node 22.1.0.\n",
  });
});
