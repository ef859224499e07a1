import { expect, test } from "vitest";
import { parseJson, parseYaml, readInput, readPem, readText } from "../src/index.ts";

test("a file without an end is refused", async (context) => {
  context.skip(process.platform === "win32", "needs /dev/zero");
  const refusal = "/dev/zero exceeds the limit of 64 MiB";
  expect(() => readText("/dev/zero")).toThrow(refusal);
  expect(() => readPem("/dev/zero")).toThrow(refusal);
  await expect(readInput("/dev/zero")).rejects.toThrow(refusal);
});

const nested = (depth: number): string => "[".repeat(depth) + "]".repeat(depth);

test("JSON may be nested 256 levels deep", () => {
  expect(parseJson(nested(256))).toHaveLength(1);
  expect(parseJson(JSON.stringify(nested(300)))).toBe(nested(300));
  expect(() => parseJson(nested(100_000))).toThrow("nested more than 256 levels deep");
});

const laughs = Array.from({ length: 9 }, (_, at) => {
  return `k${at + 1}: &k${at + 1} [${`*k${at},`.repeat(9)}]`;
});

test.each([
  ["nested more than 256 levels deep", nested(100_000)],
  ["nested more than 256 levels deep", "- ".repeat(100_000)],
  ["exceeds the limit of 1 MiB", `a: ${"b".repeat(2 ** 20)}`],
  ["aliases repeat a value more than 1000 times", `k0: &k0 a\n${laughs.join("\n")}`],
])("YAML is refused with: %s", (refusal, text) => {
  expect(() => parseYaml("fleet.yaml", text)).toThrow(refusal);
});

test("a YAML anchor can serve hundreds of nodes", () => {
  const { value } = parseYaml("fleet.yaml", `- &node {a: 1}\n${"- *node\n".repeat(500)}`);
  expect(value).toHaveLength(501);
});
