import { expect, test } from "vitest";
import { HeldOutput } from "../src/settlement/held-output.ts";
import { depths, UnsettledWrites } from "../src/settlement/unsettled-writes.ts";

function written(...paths: readonly string[]): UnsettledWrites {
  const writes = new UnsettledWrites();
  for (const [at, path] of paths.entries())
    writes.add({
      incarnation: 1,
      index: at + 1,
      dueAtMs: 0,
      isWide: false,
      changes: [{ kind: "created", path, stat: undefined }],
    });
  return writes;
}

test.for([
  ["node", ["/a/b/c/d"]],
  ["stat", ["/a/b/c", "/a/b/c/d"]],
  ["list", ["/a/b", "/a/b/c", "/a/b/c/d"]],
  ["subtree", ["/", "/a", "/a/b", "/a/b/c", "/a/b/c/d"]],
] as const)("the sight of a %s reaches as deep as its answer", ([depth, waiting]) => {
  const writes = written("/a/b/c/d");
  const paths = ["/", "/a", "/a/b", "/a/b/c", "/a/b/c/d", "/a/b/c/de", "/a/b/c/d/e", "/x"];
  const waits = (path: string) => writes.wait([[path, depths[depth]]], () => false) !== undefined;
  expect(paths.filter(waits)).toEqual(waiting);
});

test("held output leaves in order, and does not wait for later writes", async () => {
  const writes = written("/a", "/b", "/c");
  const held = new HeldOutput(() => undefined);
  const sent: string[] = [];
  for (const path of ["/b", "/a", "/c"]) {
    held.until(writes.wait([[path, depths.node]], () => false));
    held.add(1, () => sent.push(path));
  }
  const states = [];
  for (const settled of [1, 2, 3]) {
    writes.settle(({ index }) => index <= settled);
    await Promise.resolve();
    states.push(`${held.bytes} ${sent.join("")}`);
  }
  expect(states).toEqual(["3 ", "1 /b/a", "0 /b/a/c"]);
});
