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

test("so does a refused delete of a subtree", async () => {
  const { client, at, done, run } = await staged();
  await done(client.create("/z/dir/n", "1", { parents: true }));
  await done(client.zones.put("/z/dir/inner", { ...homeIn(a), replicate: "none" }));
  await run(45_000);
  await done(client.zones.remove("/z/dir/inner"));
  const remove = () => done(at(b).delete("/z/dir", { recursive: true }));
  await expect(remove()).rejects.toThrow("contains other zones");
  await run(1_500);
  await remove();
  expect((await done(client.children("/z"))).children).toEqual([]);
});

test("so does a refused change stream", async () => {
  const { client, at, done, run } = await staged({ ...homeIn(a), replicate: "none" });
  await done(client.zones.put("/y", { ...homeIn(c), replicate: "none" }));
  await run(45_000);
  await done(client.zones.move("/y", a));
  const open = () => at(b).changes({ prefix: ["/y", "/z"] });
  expect(open).toThrow("no single cluster holds");
  await run(1_500);
  expect(open().cluster).toBe(a);
});

test("so does a refused recipe", async () => {
  const { client, at, done, run } = await staged({ consistency: "eventual" });
  await done(client.zones.put("/z", { consistency: "strict" }));
  const open = () => at(b).homes("/z/homes");
  expect(open).toThrow("must be in a strict zone");
  await run(1_500);
  expect(open).not.toThrow();
});

test("so does a change stream of an unknown cluster, which may be new", async () => {
  const { client, at, done, run } = await staged({ consistency: "eventual" });
  await done(client.zones.put("/z", homeIn(a)));
  expect(() => at(b).changes({ cluster: "mars" })).toThrow("mars is not a known cluster");
  await run(1_500);
  await done(at(b).exists("/z/n", { consistency: "strict" }));
});

test("the stream that a client keeps for a closed zone ends with the residency", async () => {
  const { stage, client, done, run } = await staged(closed);
  const streams = () => stage.group(b).leader?.sessions.connections;
  await run(45_000);
  const whileClosed = streams() ?? 0;
  await done(client.zones.put("/z", { residency: "all" }));
  await run(45_000);
  expect(streams()).toBe(whileClosed - 1);
});

test("a mirror that has missed a move is not as fresh as the old home says", async () => {
  const { stage, client, at, done, run } = await staged(homeIn(a), { regionalVoters: 3 });
  await done(client.create("/z/n", "old"));
  await run(1_000);
  // The region loses the global tier, and with it the new home, but still hears from the old one.
  const others = [a, b].flatMap((it) => stage.group(it).names);
  const { names: tier } = stage.group("global");
  stage.scene.link(stage.group(c).names, [...tier, ...others], { cut: true });
  await done(client.zones.move("/z", "global"));
  await done(client.set("/z/n", "new"));
  stage.scene.link(others, tier, { cut: true });
  stage.scene.link(stage.group(c).names, others, { cut: false });
  await run(20_000);
  const { text, receipt } = await done(at(c).get("/z/n", { consistency: "regional" }));
  expect(text).toBe("old");
  expect(receipt.stalenessMs).toBeGreaterThan(20_000);
});
