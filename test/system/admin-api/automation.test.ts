/** Types docs/automation.md into a shell, which has `grpcurl` but not the command. */
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { holdsPrint } from "../reference/prints.ts";
import { succeeds } from "../support/installed.ts";
import { Platform } from "../support/platform.ts";
import { root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { Shell } from "../support/shell.ts";

const programs = join(homedir(), ".cache/meridian-programs/grpcurl/bin");
const path = `${programs}:${process.env["PATH"] ?? ""}`;
const isMissing = !succeeds("env", `PATH=${path}`, "grpcurl", "-version");
/** The first port of `meridian dev`, which the page uses. */
const pageBasePort = 7400;

/** The commands of the page with their output. A line that is indented by four continues one. */
function examplesOf(page: string): readonly { line: string; shown: readonly string[] }[] {
  return [...page.matchAll(/^```console\n([\s\S]*?)^```$/gm)]
    .flatMap(([, block = ""]) => block.split(/^\$ /m).slice(1))
    .map((example) => {
      const [line = "", ...shown] = example
        .replace(/^(.*,)\n {4}(?=")/, "$1 ")
        .trimEnd()
        .split("\n");
      return { line, shown: shown.map((text) => text.trim()).filter((text) => text !== "…") };
    });
}

test("a platform is run with only grpcurl and reflection", async (context) => {
  context.skip(isMissing, "needs grpcurl, which conda-forge has");
  await using scratch = new Scratch("automation");
  const basePort = await claimPorts("platform");
  await using platform = await Platform.start(scratch, {
    profile: "groups",
    isSecure: true,
    basePort,
  });
  using shell = new Shell(platform.data, { PATH: path });
  const examples = examplesOf(readFileSync(join(root, "docs/automation.md"), "utf8"));
  expect(examples.length).toBeGreaterThan(20);
  for (const { line, shown } of examples) {
    const own = line.replaceAll(/(?<=127\.0\.0\.1:)\d+/g, (port) => {
      return String(Number(port) - pageBasePort + basePort);
    });
    // The shell's two streams arrive separately, so an error could follow the end of its line.
    const { output, code } = await shell.run(`{ ${own}\n} 2>&1`);
    expect(code !== 0, `${line}\n${output}`).toBe(/^ERROR:|Unauthenticated/.test(shown[0] ?? ""));
    const rest = output.split("\n");
    for (const expected of shown) {
      const at = rest.findIndex((text) => holdsPrint(text, expected));
      expect(at, `${expected} in\n${line}\n${output}`).toBeGreaterThanOrEqual(0);
      rest.splice(0, at + 1);
    }
  }
});
