import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { claims } from "./claims.mjs";

// Vitest ignores a file name that matches nothing, so a renamed test would leave the gate unseen.
test.each(Object.values(claims).flat())("the short gate's %s is a system test", (file) => {
  expect(existsSync(resolve(import.meta.dirname, "../..", file))).toBe(true);
  expect(file).toMatch(/^test\/system\/|\.slow\.test\.ts$/);
});

test("each promise on the page of guarantees names a test that exists", () => {
  const docs = resolve(import.meta.dirname, "../../docs");
  const page = readFileSync(`${docs}/guarantees.md`, "utf8");
  const [, ...promises] = page.split(/^## (?:Every zone|Limits)$/m)[1]!.split(/^- /m);
  expect(promises).not.toEqual([]);
  for (const promise of promises) expect(promise).toContain("][");
  for (const [, name] of page.matchAll(/\]\[(\w+)\]/g)) {
    const file = new RegExp(`^\\[${name}\\]: (\\.\\./test/.+)$`, "m").exec(page)?.[1];
    expect([name, existsSync(`${docs}/${file}`)]).toEqual([name, true]);
  }
});
