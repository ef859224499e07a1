import { execFileSync } from "node:child_process";

import { visible } from "@meridian/input";
import { shell } from "@meridian/zones";
import { expect, test } from "vitest";

import { wrapped } from "../../src/plan/paragraphs.ts";

const printable = Array.from({ length: 95 }, (_, at) => String.fromCodePoint(32 + at));
const words = [
  ...printable.flatMap((letter) => [letter, `${letter}a`, `/a${letter}b`]),
  "",
  "/o'brien's",
  "/cost$(echo RAN)",
  "/`echo RAN`",
  "/{a,b}",
  "/two  spaces",
  "/é/東京",
];

function argumentsIn(program: string, line: string): readonly string[] {
  const printed = execFileSync(program, ["-c", `printf '%s\\0' ${line}`], { encoding: "utf8" });
  return printed.split("\0").slice(0, -1);
}

test.each(["sh", "bash"])("%s reads each value as one unchanged word", (program) => {
  expect(argumentsIn(program, shell`${words}`)).toEqual(words);
});

test("characters that a terminal hides survive printing and pasting", () => {
  const hidden = ["a\nb", "\u001b[31m'", "/\u200fשלום\u2028", "\t7"];
  expect(argumentsIn("bash", visible(shell`${hidden}`))).toEqual(hidden);
});

test("plain words stay as they are", () => {
  expect(shell`meridian ${["zone", "put"]} ${"/a-b/c_d.e"} --port ${2379}`).toBe(
    "meridian zone put /a-b/c_d.e --port 2379",
  );
});

test("a paragraph is never broken inside a command", () => {
  const command = shell`\`meridian zone move ${"/o'brien `s` team"} --lost --yes\``;
  expect(wrapped(`if eu will not return, run ${command}, and then wait`, 20)).toBe(
    `if eu will not\nreturn, run\n${command},\nand then wait\n`,
  );
});
