import { expect, test } from "vitest";
import { unmatchedPath, unmatchedRegion } from "../src/index.ts";

test("a region matches only by its exact name", () => {
  expect(unmatchedRegion("b", ["a", "b"])).toBeUndefined();
  expect(unmatchedRegion("bb", ["a", "b"])).toBe("there is no region bb; the regions are a, b");
  expect(unmatchedRegion("", ["a"])).toBe('there is no region ""; the regions are a');
});

test.each([
  ["/patients/*", "use /patients, which covers the whole subtree"],
  ["/**", "use /, which covers"],
  ["/app/*/logs", "name each path, or use /app for"],
  ["/app/web-*", "name each path"],
  ["/app/{Region}", "{Region} is no template"],
  ["/app/{tenant}/a", "{tenant} is no template"],
  ["/app/in-{region}", "as a whole component"],
  ["/${TEAM}", "is no template"],
  ["/{region}/{region}", "only one {region}"],
])("the prefix %s is refused", (path, advice) => {
  expect(unmatchedPath(path, { templates: true })).toContain(advice);
});

test("a template passes only where templates are matched", () => {
  expect(unmatchedPath("/app/{region}/logs", { templates: true })).toBeUndefined();
  expect(unmatchedPath("/app/{region}", { templates: false })).toContain("cannot be a template");
  expect(unmatchedPath("/app", { templates: false })).toBeUndefined();
});
