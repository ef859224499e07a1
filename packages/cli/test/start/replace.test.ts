/** A build must not write into files that running nodes have open, or have mapped into memory. */
import { closeSync, mkdirSync, mkdtempSync, openSync, readdirSync } from "node:fs";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

import { replaceFolder } from "../../bin/replace.mjs";

test("a process keeps the file that it has open, and the next one gets the new file", () => {
  const root = mkdtempSync(join(tmpdir(), "replace-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [source, copy] = ["from", "to"].map((name) => join(root, name, "linux/addon.node"));
  mkdirSync(join(root, "from/linux"), { recursive: true });
  const install = (text: string) => {
    writeFileSync(source!, text);
    replaceFolder(join(root, "from"), join(root, "to"));
  };
  install("old");
  const held = openSync(copy!, "r");
  onTestFinished(() => closeSync(held));
  install("new");
  expect([held, copy!].map((file) => readFileSync(file, "utf8"))).toEqual(["old", "new"]);
  expect(readdirSync(join(root, "to/linux"))).toEqual(["addon.node"]);
});
