import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { claims } from "./claims.mjs";

// Vitest ignores a file name that matches nothing, so a renamed test would leave the gate unseen.
test.each(Object.values(claims).flat())("the short gate's %s is a system test", (file) => {
  expect(existsSync(resolve(import.meta.dirname, "../..", file))).toBe(true);
  expect(file).toMatch(/^test\/system\/|\.slow\.test\.ts$/);
});
