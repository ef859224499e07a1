import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";

test("each promise on the page of guarantees names a test that exists", () => {
  const docs = resolve(import.meta.dirname, "../docs");
  const page = readFileSync(`${docs}/guarantees.md`, "utf8");
  const [, ...promises] = page.split(/^## (?:Every zone|Limits)$/m)[1]!.split(/^- /m);
  expect(promises).not.toEqual([]);
  for (const promise of promises) expect(promise).toContain("][");
  for (const [, name] of page.matchAll(/\]\[(\w+)\]/g)) {
    const file = new RegExp(`^\\[${name}\\]: (\\.\\./test/.+)$`, "m").exec(page)?.[1];
    expect([name, existsSync(`${docs}/${file}`)]).toEqual([name, true]);
  }
});
