/** No change of the zones lets a template part a znode from its parent. */
import { expect, test } from "vitest";
import { groupIn } from "../../groups/plans.ts";
import { addOldZone } from "../old-table.ts";
import { homeIn } from "../policy.ts";
import { a, b, c, staged } from "../staged.ts";

const strict = { consistency: "strict" } as const;
const eventual = { consistency: "eventual" } as const;
const parted = /another home than its parent/;

test.each([
  ["/z/{region}", homeIn(a), strict],
  ["/z/{region}", strict, homeIn(b)],
  ["/z/{region}/logs", strict, homeIn(b)],
  ["/z/{region}", strict, eventual],
  ["/z/{region}", eventual, { ...eventual, residency: [a] }],
])("%s is refused below %j as %j", async (prefix, parent, template) => {
  const { client, done } = await staged(parent);
  await expect(done(client.zones.put(prefix, template))).rejects.toThrow(parted);
  expect((await done(client.zones.plan(prefix, template))).misfits).toHaveLength(1);
  const table = [...(await done(client.zones.list())), { prefix, ...template }];
  const written = client.set("/meridian/zones", JSON.stringify(table));
  await expect(done(written)).rejects.toThrow(parted);
});

test.each([
  ["/z/{region}", homeIn("{region}")],
  ["/z/{region}/logs", homeIn("{region}")],
  ["/z/{region}", { ...eventual, residency: ["{region}"] }],
  ["/z/{region}/logs", { ...strict, edge: "none" }],
  ["/regions/{region}/orders", { acks: 1 }],
] as const)("%s is accepted as %j", async (prefix, template) => {
  const { client, done } = await staged(strict);
  expect((await done(client.zones.put(prefix, template))).after?.prefix).toBe(prefix);
});

test("neither a parent nor a template leaves the other", async () => {
  const { client, done } = await staged(homeIn(a));
  await done(client.zones.put("/z/{region}/logs", {}));
  await expect(done(client.zones.put("/z", homeIn(b)))).rejects.toThrow(parted);
  await expect(done(client.zones.remove("/z"))).rejects.toThrow(parted);
  await expect(done(client.zones.put("/z/blue", homeIn(b)))).rejects.toThrow(parted);
  for (const prefix of ["/z", "/z/{region}/logs"])
    await expect(done(client.zones.move(prefix, b))).rejects.toThrow(parted);
  await done(client.create("/z/blue/logs", "1", { parents: true }));
  await done(client.zones.remove("/z/{region}/logs"));
  await done(client.zones.move("/z", b));
  await done(client.zones.put("/z/{region}/logs", {}));
  expect((await done(client.get("/z/blue/logs", strict))).text).toBe("1");
});

test("a region that mirrors a parent mirrors its template too", async () => {
  const inGroup = { ...strict, home: "europe", replicate: [a] };
  const { client, done } = await staged(inGroup, { groups: [groupIn("europe", [b])] });
  await done(client.zones.put("/z/{region}", inGroup));
  const narrowed = client.zones.put("/z/{region}", { replicate: "none" });
  await expect(done(narrowed)).rejects.toThrow(`not mirrored in ${a}`);
  const widened = () => done(client.zones.put("/z", { replicate: [a, c] }));
  await expect(widened()).rejects.toThrow(`not mirrored in ${c}`);
  await done(client.zones.put("/z/{region}", { replicate: "all" }));
  await widened();
  await done(client.zones.put("/z", { replicate: "all" }));
  const listed = client.zones.put("/z/{region}", { replicate: [a, b, c] });
  await expect(done(listed)).rejects.toThrow("not mirrored in a region that is added later");
});

test("a lost home's parent and template are taken over one by one", async () => {
  const { stage, client, done, run } = await staged(homeIn(b));
  await done(client.zones.put("/z/{region}", {}));
  await run(2_000);
  await stage.toggle(b, 0);
  await run(15_000);
  for (const prefix of ["/z", "/z/{region}"]) await done(client.zones.moveLost(prefix, a));
  const { receipt } = await done(client.create("/z/blue"));
  expect(receipt.position.cluster).toBe(a);
});

test("a template of an old release serves, changes, moves and goes", async () => {
  const { stage, client, done } = await staged(strict);
  await addOldZone(stage, { prefix: "/z/{region}", ...homeIn(b) });
  await done(client.zones.put("/other", homeIn(a)));
  await done(client.zones.put("/z/{region}", { acks: 1 }));
  await done(client.zones.move("/z/{region}", c));
  await done(client.create("/z/blue", "1"));
  await done(client.zones.put("/z/blue", {}));
  await done(client.zones.remove("/z/{region}"));
  expect((await done(client.get("/z/blue", strict))).text).toBe("1");
});
