import { expect, test } from "vitest";
import * as z from "zod";
import { readDocument } from "../src/document.ts";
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

const chain = (at: number) => `a${at + 1}: &a${at + 1} ${"[".repeat(200)}*a${at}${"]".repeat(200)}`;

test.each([
  ["regions: &a {x: *a}", "*a is inside its own value"],
  ["a: &a {<<: *a}", "*a is inside its own value"],
  [`a0: &a0 1\n${chain(0)}\n${chain(1)}`, "nested more than 256 levels deep"],
  [`[${"&a 1, *a, ".repeat(5_001)}]`, "more than 5000 aliases"],
  ["a: 1\nb: {c: 1, c: 2}", "duplicate key"],
])("aliases and keys that would have no end are refused (%#)", (text, message) => {
  expect(() => parseYaml("a.yaml", text)).toThrow(message);
});

test("of a file's many problems, the first are listed", () => {
  const text = Array.from({ length: 5_000 }, (_, at) => `k${at}: 1`).join("\n");
  expect(() => readDocument("a.yaml", text, z.strictObject({}))).toThrow(
    /^(a\.yaml:\d+:.*\n){200}a\.yaml has more than 200 problems$/,
  );
});
