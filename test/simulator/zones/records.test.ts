/** The servers' records below /meridian are safe from the SDK, and from the tools that use it. */
// A restore loads this package on demand, which takes real time while virtual time runs out.
import "@meridian/backup";
import { restoreBackup } from "@meridian/migrate/restore";
import { markersOf, systemRecords, zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { a, b, c, staged } from "./staged.ts";

const records = [...systemRecords, markersOf("red")];

test("the SDK damages no record", async () => {
  const { client, done } = await staged();
  for (const { path, writer, isOptional } of records) {
    const attempts = {
      create: () => client.create(path, "oops", { parents: true }),
      ephemeral: () => client.create(path, "[]", { ephemeral: true }),
      child: () => client.create(`${path}/child`, "", { parents: true }),
      zone: () => client.zones.put(`${path}/child`, { consistency: "strict" }),
      ...(writer !== "operators" && { set: () => client.set(path, "[]") }),
      ...(!isOptional && { delete: () => client.delete(path) }),
    };
    for (const [name, attempt] of Object.entries(attempts)) {
      await expect(done<unknown>(attempt()), `${name} ${path}`).rejects.toThrow("BAD_ARGUMENTS");
    }
  }
});

test("no template takes a record, even before the record exists", async () => {
  const { client, done } = await staged();
  const settings = { consistency: "regional", home: "{region}" } as const;
  for (const { path } of systemRecords) {
    const put = client.zones.put(path.replace("meridian", "{region}"), settings);
    await expect(done(put), `at ${path}`).rejects.toThrow("BAD_ARGUMENTS");
  }
  await done(client.zones.put("/{region}/other", settings));
});

test("a provisional write damages no record", async () => {
  const { tree } = (await staged()).stage.group(a).leader!;
  for (const { path } of records) {
    const operation = { kind: "set", path, data: Buffer.from("oops"), version: -1 } as const;
    const refusal = tree.refuseRecordWrite({ kind: "provisional", operation }, {});
    expect(refusal?.code, `at ${path}`).toBe("BAD_ARGUMENTS");
  }
});

test("a restore leaves the servers' records alone", async () => {
  const { client, done } = await staged();
  const nodes = records.flatMap(({ path, writer }) =>
    writer === "operators" ? [] : { path, data: btoa("[]") },
  );
  const result = await done(restoreBackup(client, { nodes, table: undefined }, () => {}, 1));
  expect(result).toMatchObject({ created: 0, changed: 0, refused: [] });
});

test("a written table changes policies, and no record of a move", async () => {
  const { client, done } = await staged();
  const entries = () => done(client.zones.list());
  await done(client.zones.move("/z", b));
  const saved = (await entries()).find(({ prefix }) => prefix === "/z")!;
  for (const home of [a, b]) await done(client.zones.move("/z", home));
  const present = await entries();
  const edited = (edit: object) =>
    present.map((it) => (it.prefix === "/z" ? { ...it, acks: 1, ...edit } : it));
  for (const edit of [
    saved,
    { moved: undefined },
    { moving: { to: c, id: "past", isDriven: true } },
    { moving: { to: c, id: "past" } },
    { copiedBy: [c] },
    { stores: { "/z": c } },
  ]) {
    await done(client.set(zonesPath, JSON.stringify(edited(edit))));
    expect(await entries()).toEqual(edited({}));
  }
  await done(client.set(zonesPath, JSON.stringify([...present, { ...saved, prefix: "/z/in" }])));
  expect((await entries()).at(-1)).not.toHaveProperty("moved");
});
