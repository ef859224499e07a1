/** A strict list above a zone template has the children that other clusters own. */
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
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
  await scene.done(scene.client.zones.put(prefix, template));
  await scene.run(2_000);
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

test("a list has a child whose template is further up", async () => {
  const { at, done } = await withTemplate(strict, homeIn(b), "/z/{region}/x");
  await done(at(b).create("/z/blue/y", "", { parents: true }));
  expect((await done(at(a).children("/z/blue"))).names).toEqual(["y"]);
  await done(at(b).create("/z/blue/x", "", { parents: true }));
  expect((await done(at(a).children("/z/blue"))).names).toEqual(["x", "y"]);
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

test.each(["before", "after"])(
  "a strict watch that began %s a template reports its children",
  async (time) => {
    const { at, client, done, run } = await staged(strict);
    const put = () => done(client.zones.put("/z/{region}", homeIn(b)));
    if (time === "after") await put();
    const watch = client.watch("/z", strict);
    const events = eventsOf(watch);
    await done(watch.ready);
    if (time === "before") await put();
    await run(15_000);
    const { length } = events;
    await done(at(b).create("/z/blue"));
    await run(2_000);
    expect(events.slice(length)).toEqual(["children /z"]);
  },
);
