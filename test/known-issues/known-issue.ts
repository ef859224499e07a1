import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";

/** What a story should give, and what the fault makes it give. */
export interface Answers<T> {
  readonly right: T;
  readonly wrong: T;
}

/**
 * Expects that `found` is still the wrong answer that an entry of docs/known-issues.md describes.
 * Unlike `test.fails`, it excuses nothing else: a broken setup or a third answer fails the test.
 * `heading` is the entry's, written as a string literal so that `page.test.ts` finds it.
 */
export function expectKnownIssue<T>(heading: string, found: T, { right, wrong }: Answers<T>): void {
  if (isDeepStrictEqual(found, right)) {
    throw new Error(
      `"${heading}" is mended. Remove its entry from docs/known-issues.md, and keep this test ` +
        "as a normal one that expects the right answer, beside the code that it tests.",
    );
  }
  expect(found, `"${heading}" gives neither the right nor the known answer`).toEqual(wrong);
}
