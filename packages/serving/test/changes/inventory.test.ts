import { expect, test } from "vitest";
import { certified, GuardedNode, type Received } from "../access/guarded-node.ts";

const forBackup = { takesInventory: true };
const admin = (region: string) => certified(region, "admin", "ann");

/** Returns the paths that each inventory reports as withheld. */
function withheldIn({ frames }: Received): readonly (readonly string[])[] {
  const inventories = frames.flatMap(({ inventory }) => inventory ?? []);
  return inventories.map(({ withheld }) => withheld.map(({ path, cause }) => `${path} ${cause}`));
}

test("a backup hears of a withheld zone first, and of a later restriction", async () => {
  const node = new GuardedNode();
  const early = node.follow(admin("ap"), 0, forBackup);
  await node.settle();
  node.restrictVault("routed");
  const [late, permitted, other] = [
    node.follow(admin("ap"), 0, forBackup),
    node.follow(admin("eu"), 0, forBackup),
    node.follow(admin("ap"), 0),
  ];
  await node.settle();
  expect(withheldIn(early)).toEqual([[], ["/app/vault caller"]]);
  expect(withheldIn(late)).toEqual([["/app/vault caller"]]);
  expect(late.frames.find(({ seed, inventory }) => seed ?? inventory)?.seed).toBeUndefined();
  expect(withheldIn(permitted)).toEqual([[]]);
  expect(withheldIn(other)).toEqual([["/app/vault caller"]]);
});

test("a zone is withheld while the copy of its home has arrived only in part", async () => {
  const node = new GuardedNode();
  const range = { origin: "global", incarnation: 2, index: 9, afterPath: "/", toPath: "/" };
  const known = { data: new Uint8Array(0), stat: node.tree.stat("/far")!, ttlMs: 0 };
  const nodes = [{ kind: "created", path: "/far/1", mode: "persistent", ...known }] as const;
  node.apply({ kind: "seed-remote", ...range, nodes, last: false });
  const received = node.follow(admin("eu"), 0, { ...forBackup, prefixes: ["/far"] });
  await node.settle();
  node.apply({ kind: "seed-remote", ...range, nodes: [], last: true });
  await node.settle();
  expect(withheldIn(received)).toEqual([["/far uncopied"], []]);
});

test("a large journal precedes the snapshot, without what the caller may not hold", async () => {
  const node = new GuardedNode();
  node.restrictVault("routed");
  const stamp = { ms: 1, counter: 0, region: "eu" };
  const lose = (...paths: string[]): void => {
    const loss = {
      data: new Uint8Array(40_000),
      stamp,
      reason: "deletion",
      lostTo: stamp,
    } as const;
    const losses = paths.map((path) => ({ id: path, path, ...loss }));
    node.apply({ kind: "settle", settlements: [], losses });
  };
  const first = ["/app/1", "/app/2", "/app/3", "/app/4", "/app/5"];
  lose(...first, "/app/vault/1", "/far/1");
  const received = node.follow(admin("ap"), 0, forBackup);
  await node.settle();
  lose("/app/6");
  await node.settle();
  const order = received.frames.flatMap(({ inventory, seed }) => {
    return seed?.last === true ? ["snapshot"] : (inventory?.losses ?? []).map(({ id }) => id);
  });
  expect(order).toEqual([...first, "snapshot", "/app/6"]);
});
