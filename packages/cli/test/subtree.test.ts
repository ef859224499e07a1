import { MeridianError, type ChildrenOptions, type Meridian } from "@meridian/client";
import { afterEach, expect, test, vi } from "vitest";

import { subtreeOf } from "../src/data/subtree.ts";

afterEach(() => void vi.restoreAllMocks());

type Refusal = "RESIDENCY_DENIED" | "NO_NODE";

/**
 * A client for a tree given as each node's child names. A string in place of a list is an error
 * code.
 */
function clientOf(tree: Readonly<Record<string, readonly string[] | Refusal>>) {
  const children = (path: string, _options?: ChildrenOptions): Promise<unknown> => {
    const names = tree[path] ?? [];
    if (typeof names === "string") {
      return Promise.reject(new MeridianError(names, "refused"));
    }
    const below = (name: string) => tree[`${path === "/" ? "" : path}/${name}`]?.length ?? 0;
    const list = names.map((name) => ({ name, stat: { numChildren: below(name) } }));
    return Promise.resolve({ names, children: list, more: false });
  };
  return { children } as unknown as Pick<Meridian, "children" | "get">;
}

test("a subtree is listed by paths, each node before what is below it", async () => {
  const client = clientOf({ "/": ["a", "a-b"], "/a": ["x", "y"], "/a/x": ["1"] });
  const { list, isPartial } = await subtreeOf(client, "/", {});
  expect(list.names).toEqual(["a", "a/x", "a/x/1", "a/y", "a-b"]);
  expect(isPartial).toBe(false);
  expect((await subtreeOf(client, "/a", {})).list.names).toEqual(["x", "x/1", "y"]);
});

test("what is refused is named and left out, and what was deleted meanwhile is empty", async () => {
  const told = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const client = clientOf({ "/": ["a", "b"], "/a": "RESIDENCY_DENIED", "/b": "NO_NODE" });
  const { list, isPartial } = await subtreeOf(client, "/", {});
  expect(list.names).toEqual(["a", "b"]);
  expect(isPartial).toBe(true);
  expect(told.mock.calls).toEqual([["meridian: cannot list /a: refused\n"]]);
  await expect(subtreeOf(client, "/a", {})).rejects.toThrow("refused");
});
