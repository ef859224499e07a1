import { nextPlacements, parseZones, planChange, tableText, type ZoneTable } from "@meridian/zones";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Cluster, type ZoneDraft, zones } from "../support/cluster.ts";

/** `us` has just been admitted to /z, whose inner zone stays in `eu`. */
function admitted(zone: Omit<ZoneDraft, "prefix">) {
  const inner = { ...zone, prefix: "/z/b/secret", residency: ["eu"] };
  const first = { zones: [...zones, { ...inner, prefix: "/z" }, inner], regions: ["eu", "us"] };
  const make = (name: string) => new Cluster(name, first);
  const [global, eu, us] = [make("global"), make("eu"), make("us")];
  for (const region of [eu, us]) region.seed(global);
  us.seed(eu);
  eu.create("/z/b/secret/name");
  const admit = (): void => {
    us.pull(eu);
    const entries = [...zones, { ...zone, prefix: "/z" }, inner];
    const tables = [
      global.tree.holding.zones,
      parseZones(JSON.stringify(entries)) as ZoneTable,
    ] as const;
    const placements = nextPlacements(tables, planChange(...tables, first.regions), new Map());
    global.setZones(tableText(entries, placements));
    for (const region of [eu, us]) region.pull(global);
  };
  const copyPart = (bytesMax: number, deletedBytesMax = 0): boolean => {
    const [lack] = us.tree.ranges.lacks.all;
    us.pull(eu);
    if (lack === undefined) return false;
    expect(us.tree.copies.tornAt("/z/a", false)).toBe("eu");
    const range = eu.tree.ranges.read(lack.prefix, lack.afterPath, bytesMax);
    expect(JSON.stringify(range)).not.toContain("secret");
    const at = { origin: "eu", incarnation: 1, from: eu.index, to: eu.index };
    us.apply({
      kind: "apply-remote",
      ...at,
      transactions: [],
      range: { ...range, deletedBytesMax },
    });
    return true;
  };
  return { eu, us, admit, copyPart };
}

const path = fc
  .array(fc.constantFrom("a", "a-", "b"), { minLength: 1, maxLength: 3 })
  .map((names) => `/z/${names.join("/")}`);
const steps = <T extends string>(...kinds: T[]) =>
  fc.array(fc.tuple(fc.constantFrom(...kinds), path), { minLength: 20, maxLength: 80 });

test.each([{ consistency: "regional", home: "eu" }, { consistency: "eventual" }] as const)(
  "a $consistency range that is written while it is copied ends up equal to the original",
  async (zone) => {
    const during = steps("create", "set", "delete", "delete", "delete", "part", "part", "restart");
    const property = fc.property(
      steps("create", "create", "delete"),
      during,
      fc.integer({ min: 1, max: 200 }),
      (early, late, bytesMax) => {
        const { eu, us, admit, copyPart } = admitted(zone);
        for (const [kind, at] of [...early, ["admit", ""] as const, ...late]) {
          if (kind === "create") eu.create(at, "new", { parents: true });
          else if (kind === "set") eu.set(at, String(eu.index));
          else if (kind === "delete") eu.delete(at);
          else if (kind === "admit") admit();
          else if (kind === "part") copyPart(bytesMax);
          else us.restart();
        }
        while (copyPart(bytesMax));
        const digestOf = ({ tree }: Cluster) =>
          "home" in zone
            ? tree.zoneDigest("/z")
            : ["/z/a", "/z/a-"].map((it) => tree.eventualDigest(it));
        expect(digestOf(us)).toEqual(digestOf(eu));
        expect(us.tree.copies.tornAt("/z", true)).toBeUndefined();
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 100 });
  },
);

test("the origin's other zones go on while a range is lacking", () => {
  const { eu, us, admit } = admitted({ consistency: "regional", home: "eu" });
  admit();
  eu.create("/regions/eu/n");
  us.pull(eu);
  expect(us.tree.stat("/regions/eu/n")).toBeDefined();
  expect(["/regions/eu/n", "/z"].map((it) => us.tree.copies.tornAt(it, true))).toEqual([
    undefined,
    "eu",
  ]);
});

test("a zone's running digest equals that of a fresh count", async () => {
  const property = fc.property(steps("create", "create", "set", "delete", "read"), (all) => {
    const { eu, admit } = admitted({ consistency: "regional", home: "eu" });
    admit();
    for (let count = 0; count < 30; count += 1) eu.create(`/z/${count}`);
    for (const [kind, at] of all) {
      if (kind === "create") eu.create(at, "new", { parents: true });
      else if (kind === "set") for (const it of [at, "/z", "/z/b/secret"]) eu.set(it, at);
      else if (kind === "delete") eu.delete(at);
      else eu.tree.zoneDigest("/z");
    }
    const running = eu.tree.zoneDigest("/z");
    eu.restart();
    expect(running).toEqual(eu.tree.zoneDigest("/z"));
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

test("a region that joins an eventual zone asks the others about request ids", () => {
  const { eu, us, admit } = admitted({ consistency: "eventual" });
  admit();
  const askedBy = ({ tree }: Cluster) => tree.formerHomes.at(["/z/a"], 0).map((it) => it.cluster);
  expect([askedBy(us), askedBy(eu)]).toEqual([["eu"], []]);
});

test("a part that deletes too much does so in steps, and is then taken", () => {
  const { eu, us, admit, copyPart } = admitted({ consistency: "regional", home: "eu" });
  const chain = ["/z/a/1/2", "/z/a/1", "/z/a"];
  eu.create("/z/a/1/2", "", { parents: true });
  const stale = eu.tree.ranges.read("/z", "", 1_000).nodes;
  for (const gone of chain) eu.delete(gone);
  admit();
  us.tree.mirrorSeed(stale);
  const left = () => chain.filter((it) => us.tree.stat(it) !== undefined).length;
  const counts = [left()];
  while (copyPart(1_000, 1)) counts.push(left());
  expect(counts).toEqual([3, 2, 1, 0]);
  expect(us.tree.zoneDigest("/z")).toEqual(eu.tree.zoneDigest("/z"));
});
