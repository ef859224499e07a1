/** Nothing that decides by a read is misled by a mirror that is behind. */
import { restoreNodes } from "@meridian/backup";
import type { Meridian, ReadConsistency } from "@meridian/client";
import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

const root = "/regions/eu-west";

interface Lagging {
  readonly stage: Stage;
  /** A client in eu-west, the home of `root`. */
  readonly home: Meridian;
  /** A client in apac. It reaches every cluster. */
  readonly away: Meridian;
}

/** Runs `before`, waits until apac has its writes, and then freezes the mirrors of apac. */
async function lagging(
  consistency: ReadConsistency | undefined,
  before: (home: Meridian) => Promise<unknown>,
): Promise<Lagging> {
  const stage = new Stage(41, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  const { client: home } = stage.client("eu-west");
  await stage.done(before(home));
  await stage.scene.run(1_000);
  const others = ["global", "eu-west", "us-west"].flatMap((name) => stage.group(name).names);
  stage.scene.link(stage.group("apac").names, others, { cut: true });
  return { stage, home, away: stage.client("apac").client.sibling({ consistency }) };
}

test("a default read in a regional zone may miss an acknowledged write, and says so", async () => {
  const path = `${root}/primary`;
  const { stage, home, away } = await lagging(undefined, (client) => client.create(path, "old"));
  await stage.done(home.set(path, "new"));
  await stage.scene.run(5_000);
  const { text, receipt } = await stage.done(away.get(path));
  expect([text, receipt.consistency]).toEqual(["old", "regional"]);
  expect(receipt.stalenessMs).toBeGreaterThanOrEqual(5_000);
  expect((await stage.done(away.sibling({ consistency: "strict" }).get(path))).text).toBe("new");
});

const wait = { deadlineMs: 3_000 };
const takers: readonly (readonly [string, (client: Meridian, path: string) => Promise<unknown>])[] =
  [
    ["a lock", (client, path) => client.lock(path).acquire(wait)],
    ["a write lock", (client, path) => client.readWriteLock(path).write(wait)],
    ["the only permit", (client, path) => client.semaphore(path, 1).acquire(wait)],
    ["leadership", (client, path) => client.election(path).elect(wait)],
    ["a member's name", (client, path) => client.membership(path).join({ name: "a", ...wait })],
  ];

test.each(takers)("under a weak default, %s has no second holder", async (_, take) => {
  const { stage, home, away } = await lagging("eventual", async () => {});
  for (const path of [`${root}/held`, "/global/held"]) {
    await stage.done(take(home, path));
    await expect(stage.done(take(away, path))).rejects.toMatchObject({ code: "DEADLINE" });
  }
});

test("under a weak default, a raised barrier holds", async () => {
  const { stage, home, away } = await lagging("eventual", async () => {});
  await stage.done(home.barrier(`${root}/gate`).raise());
  const passing = away.barrier(`${root}/gate`).wait(wait);
  await expect(stage.done(passing)).rejects.toMatchObject({ code: "DEADLINE" });
});

test("under a weak default, updates build on what the home has", async () => {
  const [count, tags, jobs] = [`${root}/count`, `${root}/tags`, `${root}/jobs`];
  const { stage, home, away } = await lagging("eventual", async (client) => {
    await client.counter(count).add(1);
    await client.replicatedSet(tags).add("a");
    await client.queue(jobs).offer("first");
  });
  // A new sibling has seen nothing, so its token does not make up for a weak read.
  const fresh = (): Meridian => away.sibling({ token: "" });
  await stage.done(home.counter(count).add(1));
  await stage.done(home.replicatedSet(tags).delete("a"));
  await stage.done(home.queue(jobs).offer("second"));
  await stage.done(home.queue(jobs).take());
  expect(await stage.done(fresh().counter(count).compareAndSet(2, 3))).toBe(true);
  await stage.done(fresh().replicatedSet(tags).add("a"));
  const strict = { consistency: "strict" } as const;
  expect(await stage.done(home.replicatedSet(tags).has("a", strict))).toBe(true);
  expect((await stage.done(fresh().queue(jobs).take(wait))).text).toBe("second");
});

test("the plain reads of recipes have the client's default level", async () => {
  const [count, group, jobs] = [`${root}/count`, `${root}/group`, `${root}/jobs`];
  const { stage, home, away } = await lagging(undefined, async () => {});
  await stage.done(home.counter(count).add(1));
  await stage.done(home.membership(group).join());
  await stage.done(home.queue(jobs).offer("first"));
  const counts = (consistency: ReadConsistency | undefined): Promise<number[]> => {
    const fresh = (): Meridian => away.sibling({ token: "", consistency });
    const members = fresh().membership(group).members();
    const sizes = [fresh().counter(count).get(), fresh().queue(jobs).size()];
    return stage.done(Promise.all([...sizes, members.then(({ length }) => length)]));
  };
  expect(await counts(undefined)).toEqual([0, 0, 0]);
  expect(await counts("strict")).toEqual([1, 1, 1]);
});

test("a restore overwrites a value that the caller's mirror does not have yet", async () => {
  const path = `${root}/setting`;
  const { stage, home, away } = await lagging(undefined, (client) => client.create(path, "good"));
  await stage.done(home.set(path, "bad"));
  const record = { path, data: Buffer.from("good").toString("base64") };
  expect(await stage.done(restoreNodes(away, [record]))).toMatchObject({ changed: 1 });
  expect((await stage.done(home.get(path, { consistency: "strict" }))).text).toBe("good");
});

test("a strict read of an entity is not answered from a copy that a move left behind", async () => {
  const { stage, home, away } = await lagging("strict", async (client) => {
    await (await client.homes("/global/users").create("ada")).create("city", "Lisbon");
  });
  const users = home.homes("/global/users");
  const { path: old } = await stage.done(users.show("ada"));
  await stage.done(users.move("ada", "us-west"));
  // A mover that dies before it has deleted the old copy leaves this behind.
  await stage.done(home.create(`${old}/city`, "Lisbon", { parents: true }));
  await stage.done(users.at("ada").set("city", "Portland"));
  const read = away.homes("/global/users").at("ada").get("city");
  expect((await stage.done(read)).text).toBe("Portland");
});

test("a weak read does not miss a node of an entity that has moved", async () => {
  const { stage, home, away } = await lagging(undefined, async () => {});
  const users = home.homes("/global/users");
  stage.scene.heal();
  const names = ["eu-west", "us-west"].flatMap((name) => stage.group(name).names);
  stage.scene.link(stage.group("apac").names, names, { cut: true });
  await stage.done((await stage.done(users.create("ada"))).create("city", "Lisbon"));
  await stage.done(users.move("ada", "us-west"));
  const read = away.homes("/global/users").at("ada").get("city", { consistency: "regional" });
  expect((await stage.done(read)).text).toBe("Lisbon");
});
