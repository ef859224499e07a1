import { expect, test } from "vitest";
import { expectKnownIssue as expectIssue } from "./known-issue.ts";

const answers = { right: ["a", "b"], wrong: ["a"] };

test("the known wrong answer passes", () => {
  expect(() => expectIssue("Lists", ["a"], answers)).not.toThrow();
});

test("the right answer fails, and asks for the entry's removal", () => {
  expect(() => expectIssue("Lists", ["a", "b"], answers)).toThrow('"Lists" is mended. Remove');
});

test("any other answer fails", () => {
  expect(() => expectIssue("Lists", [], answers)).toThrow("neither the right nor the known");
});
