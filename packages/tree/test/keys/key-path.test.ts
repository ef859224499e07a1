import * as fc from "fast-check";
import { expect, test } from "vitest";

import { keyAt, pathOf, validatePath } from "../../src/index.ts";

const keyOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const root = "/regions/us/etcd";
const key = (text: string): string => keyOf(Buffer.from(text));

test("an ordinary key is an ordinary path", () => {
  expect(pathOf(root, key("/app/config"))).toBe(`${root}/app/config`);
  expect(pathOf("/", key("/app/config"))).toBe("/app/config");
  expect(pathOf(root, key("/größe/100% sicher"))).toBe(`${root}/größe/100% sicher`);
  expect(pathOf(root, key("app/config"))).toBe(`${root}/~/app/config`);
});

test.each([
  ["/", "%"],
  ["/a/", "a/%"],
  ["//a", "%/a"],
  ["/./..", "%./%.."],
  ["/~/a", "%~/a"],
  ["~", "~/~"],
  ["/%a", "%%25a"],
  ["\0", "~/%%00"],
  ["/a\nb", "%a%0Ab"],
])("the odd key %j lies at %s", (odd, path) => {
  expect(pathOf(root, key(odd))).toBe(`${root}/${path}`);
});

test("long runs of odd bytes fit into a name, as `etcdctl check perf` has them", () => {
  const random = Buffer.from("d2a9f7c1e08b4e01", "hex").toString("latin1");
  for (const count of [83, 84, 85, 248, 1_000, 1_500]) {
    const one = `/etcdctl-check-perf/${random}${"\0".repeat(count)}/x`;
    const path = pathOf(root, one);
    expect([count, validatePath(path), keyAt(root, path)]).toEqual([count, undefined, one]);
  }
  // A key that fits without run-length encoding keeps its original path.
  expect(pathOf(root, `/${"\0".repeat(84)}`)).toBe(`${root}/%${"%00".repeat(84)}`);
  expect(keyAt(root, `${root}/%%r00004.`)).toBeUndefined();
});

test("every key has a path of its own, and comes back from it as it was", async () => {
  const part = fc.oneof(
    fc.constantFrom("", "a", ".", "..", "~", "%", "%%", "%41", "a-b", "é", "😀", "\ufffd"),
    fc.string({ unit: "binary", maxLength: 6 }),
  );
  const texts = fc.array(part, { minLength: 1, maxLength: 5 }).map((parts) => key(parts.join("/")));
  const binary = fc.uint8Array({ minLength: 1, maxLength: 12 }).map(keyOf);
  const keys = fc.oneof(texts, binary).filter((one) => one !== "");
  for (const top of [root, "/"]) {
    await fc.assert(
      fc.property(keys, (one) => {
        const path = pathOf(top, one);
        expect(validatePath(path)).toBeUndefined();
        expect(keyAt(top, path)).toBe(one);
      }),
      { numRuns: 5_000 },
    );
  }
});

test("a key of 8 KiB has a path of few components, whatever its bytes", () => {
  const long = ["/", "/a", "a/", "\0/", "\x01\xff", "-", "%."].map((unit) => unit.repeat(8_192));
  for (const one of long.map((all) => all.slice(0, 8_192))) {
    const path = pathOf(root, one);
    expect(validatePath(path)).toBeUndefined();
    expect(path.split("/").length).toBeLessThan(40);
    expect(keyAt(root, path)).toBe(one);
  }
  const stem = "/d".repeat(32);
  expect(pathOf("/", `${stem}/a`)).toBe(`${stem}/a`);
  expect(pathOf("/", `${stem}/a/b`)).toBe(`${stem}/%a%2Fb`);
  expect([keyAt("/", `${stem}/a/b`), keyAt("/", "/d/%a%2Fb")]).toEqual([undefined, undefined]);
});

test("nodes that no key stands for have none", () => {
  for (const path of ["~", "%41", "a/%b", "%!/x", "~/%"]) {
    expect(keyAt(root, `${root}/${path}`)).toBeUndefined();
  }
});
