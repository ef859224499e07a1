/** A resync deletes no more znodes in one step than the region's heap can take. */
import { expect, test, vi } from "vitest";
import { a, b, staged } from "../zones/staged.ts";

test.for([
  ["one subtree", (at: number) => `/z/gone/${at % 7}/${at}`],
  ["znodes between others", (at: number) => `/z/${at % 2 === 0 ? "a" : "y"}${at}`],
] as const)("a resync deletes %s in steps, and shows no state in between", async ([, pathOf]) => {
  const { stage, client, at, done, run, link } = await staged();
  const paths = Array.from({ length: 1_500 }, (_, place) => pathOf(place));
  await done(client.multi(paths.map((path) => ({ kind: "create", path, parents: true }))));
  await done(client.create("/z/kept", "old"));
  await run(2_000);
  const { replica } = stage.group(b).leader!;
  // That is room for fewer than 600 changes.
  vi.spyOn(replica.proposals, "commandBytes", "get").mockReturnValue(1024 * 1024);
  const steps: number[] = [];
  const shown = new Set<number>();
  replica.listen({
    onApplied(_index, { transactions }) {
      for (const { changes } of transactions) steps.push(changes.length);
      const { tree } = replica;
      if (tree.copies.tornAt("/z", true) === undefined) shown.add(tree.countBelow("/z") ?? 0);
    },
  });
  const before = replica.tree.countBelow("/z");
  link(a, b, { cut: true });
  const deletions = paths.map((path) => ({ kind: "delete", path }) as const);
  await done(client.multi([...deletions, { kind: "set", path: "/z/kept", data: "new" }]));
  link(a, b, { cut: false });
  await run(60_000);
  const home = stage.group(a).leader!.tree;
  expect(Math.max(...steps)).toBeLessThan(600);
  expect(replica.tree.zoneDigest("/z").digest).toBe(home.zoneDigest("/z").digest);
  expect(replica.tree.stat("/z")).toEqual(home.stat("/z"));
  expect(shown.difference(new Set([before, home.countBelow("/z")]))).toEqual(new Set());
  expect((await done(at(b).get("/z/kept", { consistency: "eventual" }))).text).toBe("new");
});
