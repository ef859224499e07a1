import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

const helper = new URL("../src/invariant.ts", import.meta.url).href;

test("a broken invariant ends the process although its caller catches the error", () => {
  const program = `
    import { invariant } from "${helper}";
    setImmediate(() => console.log("next input"));
    invariant(true, "holds");
    try {
      invariant(false, "a write is answered once");
    } catch {
      console.log("caught");
    }`;
  const args = ["--input-type=module", "--eval", program];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect({ status, stdout }).toEqual({ status: 1, stdout: "caught\n" });
  expect(stderr).toContain("broken invariant: a write is answered once");
});
