/** A create with `parents` in an old release's template, below a znode that has another home. */
import { expect, test } from "vitest";
import { addOldZone } from "../zones/old-table.ts";
import { homeIn } from "../zones/policy.ts";
import { a, b, staged } from "../zones/staged.ts";

const parents = { parents: true } as const;

async function withTemplate() {
  const made = await staged({ consistency: "strict" });
  await addOldZone(made.stage, { prefix: "/z/{region}/logs", ...homeIn(b) });
  return made;
}

test("it is refused while that parent is missing, and leaves no trace", async () => {
  const { client, done } = await withTemplate();
  const part = { kind: "create", path: "/z/blue/logs/n", ...parents } as const;
  const refusal = {
    code: "BAD_ARGUMENTS",
    message: expect.stringContaining("create /z/blue first"),
  };
  await expect(done(client.create("/z/blue/logs", "", parents))).rejects.toMatchObject(refusal);
  await expect(done(client.multi([part]))).rejects.toMatchObject(refusal);
  await expect(done(client.counter("/z/blue/logs/n").add(1))).rejects.toMatchObject(refusal);
  expect((await done(client.exists("/z/blue/logs", { consistency: "strict" }))).exists).toBe(false);
  await done(client.create(`/z/${a}/logs/n`, "", parents));
});

test("it waits for a parent that its home's mirror has yet to get, in its turn", async () => {
  const { client, done, link } = await withTemplate();
  link(b, "global", { delayMs: 700 });
  await done(client.create("/z/blue", "team"));
  const writes = [client.create("/z/blue/logs/n", "1", parents), client.set("/z/blue/logs/n", "2")];
  expect((await done(Promise.all(writes))).map(({ stat }) => stat.version)).toEqual([0, 1]);
});

test("a home that is cut off goes on below the parents that it knows", async () => {
  const { client, at, done, run, link } = await withTemplate();
  await done(client.create("/z/blue"));
  await run(1_000);
  link(b, "global", { cut: true });
  await done(at(b).create("/z/blue/logs/n", "", parents));
  const unknown = at(b).create("/z/red/logs/n", "", parents);
  await expect(done(unknown)).rejects.toMatchObject({ code: "STALE" });
  await done(at(b).create("/z/blue/logs/m", "", parents));
});
