import { type Loss, Tree } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { expect, test, vi } from "vitest";
import { listLosses } from "../../src/reads/concurrent-values.ts";

/** Lists a page of a journal that has the given entries, oldest first. */
function pageOf(ids: readonly string[], after: string) {
  const tree = new Tree();
  const stamp = { ms: 1, counter: 0, region: "eu" };
  const loss = { path: "/a", data: new Uint8Array(), stamp, lostTo: stamp };
  const losses = ids.map((id): Loss => ({ ...loss, id, reason: "later write" }));
  vi.spyOn(tree, "losses").mockReturnValue(losses.values());
  return listLosses(tree, { path: "", id: "", limit: 2, after }, { identities: [], region: "eu" });
}

test("a page of the journal goes on after its cursor", () => {
  expect(pageOf(["a", "b", "c"], "b").losses).toMatchObject({ losses: [{ id: "a" }], more: false });
});

test("a cursor that the journal has dropped is refused, and does not start the list again", () => {
  const { losses, error = {} } = pageOf(["c", "d", "e"], "b");
  expect([losses, MeridianError.fromWire(error).code]).toEqual([undefined, "COMPACTED"]);
});
