/** docs/known-issues.md and the expected failures name each other. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "..");
const folders = ["test/known-issues"];
/** Entries below this heading have no story that could be tested. */
const unreproduced = "Not reproduced";

interface Entry {
  readonly section: string;
  readonly heading: string;
  readonly text: string;
}

function entriesOf(page: string): readonly Entry[] {
  return page.split(/^## /m).flatMap((part) => {
    const [introduction = "", ...texts] = part.split(/^### /m);
    const section = firstLineOf(introduction);
    return texts.map((text) => ({ section, heading: firstLineOf(text), text }));
  });
}

function firstLineOf(text: string): string {
  return text.split("\n", 1)[0] ?? "";
}

/** The files that an entry's paragraph "Test" links to, relative to the repository. */
function testsOf({ text }: Entry): readonly string[] {
  const [, paragraph = ""] = text.split("**Test.**");
  return [...paragraph.matchAll(/\]\(\.\.\/([^)#]+\.test\.ts)\)/g)].map(([, path = ""]) => path);
}

/** Each expected failure, as `heading: file`. */
function expectedFailures(): readonly string[] {
  const paths = folders.flatMap((folder) => {
    return readdirSync(join(root, folder)).map((name) => `${folder}/${name}`);
  });
  return paths
    .filter((path) => path.endsWith(".test.ts"))
    .flatMap((path) => {
      const calls = readFileSync(join(root, path), "utf8").matchAll(
        /expectKnownIssue\(\s*"([^"]+)"/g,
      );
      return [...calls].map(([, heading]) => `${heading}: ${path}`);
    });
}

const entries = entriesOf(readFileSync(join(root, "docs/known-issues.md"), "utf8"));

test("each entry has a symptom, a workaround and a paragraph on its test", () => {
  const lacking = entries.flatMap(({ heading, text }) => {
    const parts = ["**Symptom.**", "**Workaround.**", "**Test.**"];
    return parts.filter((part) => !text.includes(part)).map((part) => `${heading}: ${part}`);
  });
  expect(lacking).toEqual([]);
});

test("an entry has no test exactly if it is listed as not reproduced", () => {
  const untested = entries.filter((entry) => testsOf(entry).length === 0);
  const listed = entries.filter(({ section }) => section === unreproduced);
  expect(untested.map(({ heading }) => heading)).toEqual(listed.map(({ heading }) => heading));
});

test("each entry links to its expected failures, and each of those has an entry", () => {
  const linked = entries.flatMap((entry) => {
    return testsOf(entry).map((path) => `${entry.heading}: ${path}`);
  });
  expect(new Set(linked)).toEqual(new Set(expectedFailures()));
});
