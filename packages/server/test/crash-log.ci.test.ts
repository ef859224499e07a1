import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

const sourceOf = (name: string): string =>
  new URL(`../src/observability/${name}.ts`, import.meta.url).href;

test("every open node of a process logs the error that ends it, and nothing before", () => {
  const program = `
    import { logCrashes } from "${sourceOf("crash-log")}";
    import { openLog } from "${sourceOf("log")}";
    const stops = Array.from({ length: 12 }, (_, node) => logCrashes(openLog("error", { node })));
    stops[0]();
    setImmediate(() => {
      throw new Error("broken invariant: a rule");
    });`;
  const options = ["--conditions=@meridian/source", "--input-type=module"];
  const { status, stderr } = spawnSync(process.execPath, [...options, "--eval", program], {
    encoding: "utf8",
  });
  expect(status).toBe(1);
  const lines = stderr.split("\n").slice(0, 11);
  expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject(
    lines.map((_, at) => ({ node: at + 1, error: "Error: broken invariant: a rule" })),
  );
});
