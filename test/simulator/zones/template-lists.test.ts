/**
 * A strict list above a zone template has the children that other clusters own. Only old
 * releases have accepted such a template.
 */
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { addOldZone } from "./old-table.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, eventsOf, staged } from "./staged.ts";

const groups = [groupIn("europe", [b])];
const strict = { consistency: "strict" } as const;
const inGroup = { ...strict, home: "europe" };
const homes = [
  homeIn(b),
  { ...homeIn(b), replicate: "none" },
  inGroup,
  { consistency: "eventual" },
];
const pairs = [strict, homeIn(a)].flatMap((parent) => homes.map((home) => [parent, home]));

async function withTemplate(parent: object, template: object, prefix = "/z/{region}") {
  const scene = await staged(parent, { groups });
  await addOldZone(scene.stage, { prefix, ...template });
  return scene;
}

test.each([...pairs, [homeIn(a), strict], [inGroup, strict]])(
  "a list of %j follows each write in %j",
  async (parent, template) => {
    const { at, done, link } = await withTemplate(parent!, template!);
    link(a, b, { delayMs: 300 });
    link(c, b, { delayMs: 600 });
    await done(at(b).create("/z/blue", "1"));
    expect((await done(at(c).children("/z", strict))).names).toEqual([c, "blue", b, a]);
    expect((await done(at(c).get("/z/blue", { consistency: "regional" }))).text).toBe("1");
    const { children } = await done(at(b).children("/z", { ...strict, withData: true }));
    expect(Buffer.from(children[1]?.data ?? []).toString()).toBe("1");
    await done(at(b).delete("/z/blue"));
    expect((await done(at(c).children("/z", strict))).names).toEqual([c, b, a]);
  },
);

test.each([homeIn(b), { consistency: "eventual" }])(
  "a template in %j takes a znode whose parent has just been created at another home",
  async (template) => {
    const { at, done, link } = await withTemplate(strict, template, "/z/{region}/x");
    link("global", b, { delayMs: 500 });
    await done(at(a).create("/z/blue/y", "", { parents: true }));
    await done(at(b).create("/z/blue/x", "", { parents: true }));
    expect((await done(at(a).children("/z/blue"))).names).toEqual(["x", "y"]);
    await done(at(b).create(`/z/${c}/x/deep`));
  },
);

test("a template with its parent's home takes any name, and keeps that home", async () => {
  const { client, done } = await withTemplate(homeIn(b), homeIn(b), "/z/{region}/x");
  await done(client.create("/z/blue/x", "1", { parents: true }));
  for (const prefix of ["/z/{region}/x", "/z"])
    await expect(done(client.zones.move(prefix, c))).rejects.toThrow(
      /another home than its parent/,
    );
});

test("a zone of its own ties such a znode to its parent", async () => {
  const { at, client, done, run } = await withTemplate(strict, homeIn(b), "/z/{region}/x");
  await done(client.zones.put("/z/blue/x", {}));
  await run(2_000);
  await done(at(b).create("/z/blue/x/deep"));
  const { names, stat } = await done(at(a).children("/z/blue"));
  expect([names, stat.numChildren]).toEqual([["x"], 1]);
  await expect(done(client.delete("/z/blue"))).rejects.toThrow(/belongs to the zone table/);
  await done(client.zones.remove("/z/blue/x"));
});

test("the Stat of a list counts the children that have another home", async () => {
  const { at, done } = await withTemplate(strict, homeIn(b));
  await done(at(b).create("/z/blue"));
  const { names, stat } = await done(at(a).children("/z", strict));
  expect([names.length, stat.numChildren]).toEqual([4, 4]);
});

test("a list is whole although the other home answers in pages", async () => {
  const { at, done } = await withTemplate(strict, homeIn(b));
  const names = Array.from({ length: 160 }, (_, n) => `${"dx"[n % 2]}${n}`.padEnd(1_000, "-"));
  await done(Promise.all(names.map((name) => at(b).create(`/z/${name}`))));
  expect((await done(at(a).children("/z"))).names).toEqual([...names, a, b, c].toSorted());
});

test("a list names the home that it cannot reach, and other lists go on", async () => {
  const { stage, client, done } = await withTemplate(strict, homeIn(b));
  await stage.toggle(b, 0);
  await expect(done(client.children("/z"))).rejects.toThrow(/children that eu-west has/);
  expect((await done(client.children("/z", { consistency: "regional" }))).names).toHaveLength(3);
  expect((await done(client.children("/regions", strict))).names).toHaveLength(3);
});

test("a list is refused if a residency keeps a name from its caller", async () => {
  const resident = { ...homeIn(b), residency: [a, b], outside: "refused" };
  const { at, done } = await withTemplate(homeIn(a), resident);
  expect((await done(at(c).children("/z", strict))).names).toHaveLength(3);
  await done(at(b).create("/z/blue"));
  expect((await done(at(a).children("/z", strict))).names).toContain("blue");
  await expect(done(at(c).children("/z", strict))).rejects.toThrow(/a residency keeps the names/);
});

test("a strict watch reports the children in a template", async () => {
  const { at, client, done, run } = await withTemplate(strict, homeIn(b));
  const watch = client.watch("/z", strict);
  const events = eventsOf(watch);
  await done(watch.ready);
  await run(15_000);
  await done(at(b).create("/z/blue"));
  await run(2_000);
  expect(events).toEqual(["children /z"]);
});

test("a strict watch that a table without a handover has overtaken says so", async () => {
  const { client, done, run, stage } = await staged(strict);
  const watch = client.watch("/z", strict);
  const events = eventsOf(watch);
  await done(watch.ready);
  await addOldZone(stage, { prefix: "/z/{region}", ...homeIn(b) });
  await run(15_000);
  expect(events.at(-1)).toBe("COMPACTED");
});

const regional = { consistency: "regional" } as const;
const mirrored = { ...inGroup, replicate: "all" };

async function withSlowMirror(parent: object, template: object, delayMs = 400) {
  const scene = await withTemplate(parent, template);
  for (const home of [b, "europe"]) scene.link(home, c, { delayMs });
  return scene;
}

test.each([...pairs, [strict, mirrored], [{ consistency: "eventual" }, mirrored]])(
  "a regional list of %j has the child in %j that another client has listed",
  async (parent, template) => {
    const { at, done, run } = await withSlowMirror(parent!, template!, 1_000);
    await done(at(b).create("/z/blue"));
    await run(600);
    expect((await done(at(a).children("/z", regional))).names).toContain("blue");
    const after = at(a).token;
    expect((await done(at(c).children("/z", { ...regional, after }))).names).toContain("blue");
    await done(at(c).create("/z/green"));
    expect((await done(at(c).children("/z", regional))).names).toContain("green");
  },
);

test("a regional list is as stale as its mirror of the template", async () => {
  const { at, done, link, run } = await withTemplate(strict, homeIn(b));
  link(b, c, { cut: true });
  await done(at(b).create("/z/blue"));
  await run(1_500);
  const { names } = await done(at(c).children("/z", { ...regional, maxStalenessMs: 1_200 }));
  expect(names).toContain("blue");
});

test.each([
  ["children", "/z"],
  ["get", "/z/blue"],
] as const)("a watch reports a template's child before %s shows it", async (call, path) => {
  const { at, done } = await withSlowMirror(strict, homeIn(b));
  const watch = at(c).watch("/z");
  const events = eventsOf(watch);
  await done(watch.ready);
  await done(at(b).create("/z/blue"));
  await done<unknown>(at(c)[call](path, strict));
  expect(events).toEqual(["children /z"]);
});

test("a client that does not know of a new zone yet reads what its token has seen", async () => {
  const { at, done } = await withSlowMirror(strict, homeIn(b), 1_000);
  await done(at(b).create("/z/blue", "1"));
  const { text } = await done(at(c).get("/z/blue", { ...regional, after: at(b).token }));
  expect(text).toBe("1");
});

test("a client reads its write in a new zone that its region does not know of yet", async () => {
  const { at, client, done, link } = await staged(strict);
  for (const other of ["global", a, b]) link(other, c, { cut: true });
  await done(client.zones.put("/z/new", homeIn(b)));
  await done(at(c).create("/z/new/blue", "1"));
  expect((await done(at(c).get("/z/new/blue", regional))).text).toBe("1");
});
