import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

test("this release of Node knows every V8 flag of a server", () => {
  const file = `${import.meta.dirname}/../bin/v8-flags.cjs`;
  const ended = spawnSync(process.execPath, [file], { encoding: "utf8" });
  expect(ended).toMatchObject({ status: 0, stdout: "", stderr: "" });
});
