/** A client that refuses a call by its own zone table learns of the table's next change. */
import { expect, test } from "vitest";
import { homeIn } from "./policy.ts";
import { a, b, c, staged } from "./staged.ts";

const closed = { ...homeIn(a), residency: [a], outside: "refused" };
const denied = { code: "RESIDENCY_DENIED" };

test("a client that has called no server is admitted once a residency is lifted", async () => {
  const { client, at, done, run } = await staged(closed);
  await done(client.create("/z/n", "1"));
  await expect(done(at(b).get("/z/n"))).rejects.toMatchObject(denied);
  await run(2_000);
  await done(client.zones.put("/z", { residency: "all" }));
  await run(1_000);
  expect((await done(at(b).get("/z/n", { consistency: "strict" }))).text).toBe("1");
  await done(at(c).watch("/z").ready);
});

test("so is one whose node has restarted, and whose first sibling is closed", async () => {
  const { stage, client, at, done, run } = await staged(closed);
  const sibling = at(b).sibling();
  await done(at(b).close());
  await stage.toggle(b, 0);
  await run(1_000);
  await stage.mend();
  await run(2_000);
  await done(client.zones.put("/z", { residency: "all" }));
  await run(1_000);
  await done(sibling.create("/z/n", "1"));
  expect((await done(client.get("/z/n"))).text).toBe("1");
});

test("a refused strict read or watch fetches the table, so that its retry succeeds", async () => {
  const { client, at, done, run } = await staged({ consistency: "eventual" });
  const strict = { consistency: "strict" } as const;
  await done(client.zones.put("/z", homeIn(a)));
  await done(client.create("/z/n", "1"));
  await expect(done(at(b).get("/z/n", strict))).rejects.toMatchObject({ code: "UNSUPPORTED" });
  expect(() => at(c).watch("/z/n", strict)).toThrow("UNSUPPORTED");
  await run(1_500);
  expect((await done(at(b).get("/z/n", strict))).text).toBe("1");
  await done(at(c).watch("/z/n", strict).ready);
});
