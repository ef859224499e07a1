/** The real agent on a platform on virtual time, one failure at a time. */
import { type Backup, backUpOnce, type BackupWorld, chooseBackup, stateAt } from "@meridian/backup";
import { fleetStatus } from "@meridian/admin";
import { standIn } from "@meridian/replica/harness";
import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { memoryStore } from "../zones/backups.ts";
import { a, b, c } from "../zones/staged.ts";
import { agentStage } from "./agent-stage.ts";

const clusters = ["global", a, b, c];
const dayMs = 86_400_000;
const ofA = { onlyRegion: a };

type Made = Awaited<ReturnType<typeof agentStage>>;

/** The value to which the backups restore /z/key. */
async function savedValue({ backups }: Made, atMs?: number): Promise<string> {
  const choice = (await chooseBackup(await backups(), { path: "/z" }, atMs))!;
  const { nodes, damages } = await stateAt(choice.store, choice.manifest, choice.moment);
  expect(damages).toEqual([]);
  return atob(nodes.get("/z/key")?.data ?? "");
}

test.for([true, false])(
  "an idle platform gets one log entry a minute in each cluster, by cluster: %s",
  async (isOfAll) => {
    const { start, run, treeOf, nowMs } = await agentStage();
    const agent = start({ isOfAll, keepMs: 60_000, renewMs: 70_000 });
    await run(20_000);
    const before = clusters.map((it) => treeOf(it).appliedIndex);
    for (let step = 0; step < 18; step += 1) {
      await run(10_000);
      const states = clusters.flatMap((it) => treeOf(it).backupCoverage(nowMs()));
      expect(states.length).toBeGreaterThan(clusters.length);
      expect(states.filter(({ state }) => state !== "current")).toEqual([]);
    }
    expect(clusters.map((it, at) => treeOf(it).appliedIndex - before[at]!)).toEqual([3, 3, 3, 3]);
    await agent.stop();
    expect(agent.timers()).toEqual([]);
  },
);

test.for([-30, 30])(
  "a clock that is %i days off moves no moment, and prunes none",
  async (days) => {
    const made = await agentStage();
    const { start, run, nowMs, moments, shown, done, client } = made;
    const startedMs = nowMs();
    const options = { ...ofA, keepMs: dayMs, renewMs: 15_000, reportMs: 5_000 };
    start(options, () => ({ wallMs: () => nowMs() + days * dayMs }));
    await run(5_000);
    await done(client.set("/z/key", "1"));
    await run(60_000);
    const { intervals } = await moments();
    expect(intervals).toHaveLength(1);
    expect(intervals[0]!.fromMs - startedMs).toSatisfy((ms: number) => ms >= 0 && ms < 1_000);
    expect(nowMs() - intervals[0]!.untilMs).toSatisfy((ms: number) => ms >= 0 && ms < 10_000);
    expect(await savedValue(made, startedMs + 4_000)).toBe("0");
    expect(shown()?.state).toBe("current");
  },
);

test("the retention keeps its moments, and deletes older backups", async () => {
  const { start, run, nowMs, moments, backups } = await agentStage();
  start({ ...ofA, keepMs: 30_000, renewMs: 5_000 });
  await run(120_000);
  const { intervals } = await moments();
  expect(intervals[0]!.fromMs).toBeLessThanOrEqual(nowMs() - 30_000);
  expect(intervals[0]!.untilMs).toBeGreaterThan(nowMs() - 12_000);
  expect((await backups()).length).toBeLessThanOrEqual(6);
});

test.for(["ENOSPC", "EIO"])("a backup outlasts %s without a gap, and reports it", async (code) => {
  const made = await agentStage();
  const { start, run, nowMs, done, client, diskOf, shown, moments } = made;
  const agent = start({ ...ofA, reportMs: 5_000 });
  await run(10_000);
  const failedMs = nowMs();
  diskOf(a).fault = (operation) => (operation === "write" || code === "EIO" ? code : undefined);
  await done(client.set("/z/key", "1"));
  await run(60_000);
  const cause = code === "EIO" ? `cannot use /${a}: EIO` : `/${a} is full`;
  expect(shown()).toMatchObject({ state: "old", cause: expect.stringContaining(cause) });
  expect(shown()!.untilMs).toBeLessThanOrEqual(failedMs);
  expect(agent.notes.filter((it) => it.includes(cause) && it.endsWith("retrying"))).toHaveLength(1);
  expect(diskOf(a).failures).toBeLessThan(40);
  diskOf(a).mend();
  await run(30_000);
  expect(shown()?.state).toBe("current");
  expect(await moments()).toMatchObject({ gaps: [], spans: [{}] });
  expect(await savedValue(made)).toBe("1");
});

test("an agent that starts on a full location deletes what its retention allows", async () => {
  const { start, run, diskOf, backups, shown } = await agentStage();
  const first = start({ ...ofA, renewMs: 5_000 });
  await run(35_000);
  await first.stop();
  const before = (await backups()).map(({ manifest }) => manifest.id);
  expect(before.length).toBeGreaterThan(2);
  diskOf(a).fill();
  await run(10_000);
  start({ ...ofA, keepMs: 5_000, reportMs: 5_000 });
  await run(30_000);
  expect((await backups()).map(({ manifest }) => manifest.id)).toEqual(before.slice(-1));
  expect(shown()?.cause).toContain("is full");
  diskOf(a).mend();
  await run(45_000);
  expect(shown()?.state).toBe("current");
});

test("a new snapshot that does not fit is deleted, and the running backup goes on", async () => {
  const { start, run, diskOf, backups, moments, treeOf, nowMs } = await agentStage();
  start({ ...ofA, renewMs: 20_000, reportMs: 5_000 });
  await run(10_000);
  diskOf(a).fault = (operation, name) =>
    operation === "write" && name.endsWith("000001.jsonl.gz") ? "ENOSPC" : undefined;
  await run(25_000);
  expect(await backups()).toHaveLength(1);
  expect((await moments()).latestMs).toBeGreaterThan(nowMs() - 10_000);
  expect(treeOf().backups[0]?.report.fault).toMatch(/cannot take a new snapshot.* is full/);
});

test.for([
  [20_000, 1],
  [100_000, 2],
] as const)("a location that refuses for %i ms costs %i snapshots", async ([forMs, count]) => {
  const { start, run, diskOf, nowMs, shown } = await agentStage();
  const begun = new Set<string>();
  const untilMs = nowMs() + forMs;
  diskOf(a).fault = (operation, name) => {
    if (operation !== "write" || !name.endsWith(".gz")) return undefined;
    begun.add(name.split("/")[0]!);
    return nowMs() < untilMs ? "EAGAIN" : undefined;
  };
  start({ ...ofA, reportMs: 5_000 });
  await run(forMs + 30_000);
  expect([begun.size, shown()?.state]).toEqual([count, "current"]);
});

test("a zone that arrives while the location is absent is saved soon after", async () => {
  const { start, run, done, client, diskOf, treeOf, nowMs } = await agentStage();
  const stateOfZone = () =>
    treeOf("global")
      .backupCoverage(nowMs())
      .find(({ prefix }) => prefix === "/z")?.state;
  start({ isOfAll: true, reportMs: 5_000 });
  await run(10_000);
  diskOf("global").fault = () => "EIO";
  await done(client.zones.move("/z", "global"));
  await run(8_000);
  expect(stateOfZone()).toBe("uncovered");
  diskOf("global").mend();
  await run(45_000);
  expect(stateOfZone()).toBe("current");
});

test.for(["wiped", "deleted", "emptied", "altered"])("a %s snapshot is replaced", async (how) => {
  const made = await agentStage();
  const agent = made.start({ ...ofA, reportMs: 5_000 });
  await made.run(10_000);
  const disk = made.diskOf(a);
  const file = (await disk.files.list()).find((it) => it.endsWith("000001.jsonl.gz"))!;
  const altered = (await disk.files.read(file))!.map((byte, at) => (at === 50 ? ~byte : byte));
  if (how === "wiped") disk.files = memoryStore();
  else if (how === "deleted") await disk.files.delete(file);
  else await disk.files.write(file, Buffer.from(how === "emptied" ? [] : altered));
  await made.run(20_000);
  expect(agent.notes).toContainEqual(expect.stringMatching(/(its files|damaged); starting a new/));
  expect(await savedValue(made)).toBe("0");
  expect(made.shown()?.state).toBe("current");
});

test.for(["killed", "stopped"])("a second agent waits until the first is %s", async (how) => {
  const { start, run, backups, moments, shown } = await agentStage();
  const first = start({ ...ofA, reportMs: 5_000 });
  await run(1_000);
  const second = start({ ...ofA, reportMs: 5_000 });
  await run(45_000);
  expect(await backups()).toHaveLength(1);
  expect(second.notes).toContain(`${a}: another agent writes to /${a}; waiting to take over`);
  if (how === "killed") first.kill();
  else await first.stop();
  await run(how === "killed" ? 35_000 : 10_000);
  expect(await backups()).toHaveLength(2);
  expect(shown()?.state).toBe("current");
  const cause = how === "killed" ? "unrecorded" : "stopped";
  expect((await moments()).gaps).toMatchObject([{ cause }]);
});

test("of two agents that start at once, one goes on", async () => {
  const { start, run, backups, nowMs } = await agentStage();
  start(ofA);
  start(ofA);
  await run(40_000);
  const open = (await backups()).filter(({ manifest }) => manifest.openUntilMs! > nowMs());
  expect(open).toHaveLength(1);
});

test("a dead cluster has its last changes saved, and needs no snapshot at its return", async () => {
  const made = await agentStage();
  const { start, run, done, client, stage, backups } = made;
  start(ofA);
  await run(1_000);
  start(ofA);
  await run(5_000);
  for (const value of ["1", "2"]) await done(client.set("/z/key", value));
  await run(100);
  await stage.toggle(a, 0);
  await run(4_000);
  expect(await savedValue(made)).toBe("2");
  await run(60_000);
  await stage.mend();
  await run(40_000);
  expect(await backups()).toHaveLength(1);
});

test("an agent waits for its platform, and outlives the node that it was given", async () => {
  const { start, run, stage, backups, diskOf, nowMs } = await agentStage();
  await stage.toggle(a, 0);
  const agent = start();
  await run(20_000);
  expect(agent.notes).toEqual([expect.stringMatching(/no node .* responding.*waiting for it/)]);
  await stage.mend();
  await run(10_000);
  await stage.toggle(a, 0);
  const lostMs = nowMs();
  diskOf(b).files = memoryStore();
  await run(30_000);
  expect((await backups(b)).map(({ manifest }) => manifest.startedMs > lostMs)).toEqual([true]);
});

test("a client that no longer reaches a running cluster is replaced", async () => {
  const { start, run, shown } = await agentStage();
  const agent = start({ ...ofA, reportMs: 5_000 });
  await run(5_000);
  agent.strand();
  await run(50_000);
  expect(agent.notes).toContainEqual(expect.stringContaining("runs, but sends no changes"));
  expect(shown()?.state).toBe("current");
});

test("a cluster is backed up from when the platform lists it until it is removed", async () => {
  const { start, run, backups } = await agentStage();
  let isListed = false;
  const agent = start({}, (world) => ({
    openChannel(address) {
      const channel = world.openChannel(address);
      return standIn(channel, {
        async topology(options) {
          const { nodes, ...rest } = await channel.topology(options);
          return { ...rest, nodes: nodes.filter(({ cluster }) => isListed || cluster !== c) };
        },
      });
    },
  }));
  await run(10_000);
  expect(await backups(c)).toEqual([]);
  isListed = true;
  await run(10_000);
  isListed = false;
  await run(10_000);
  expect(await backups(c)).toMatchObject([{ manifest: { isWhole: true, endedBy: "stopped" } }]);
  expect((await agent.stop()).map(({ cluster }) => cluster)).not.toContain(c);
});

test("an agent of one region writes only the clusters that have a voter there", async () => {
  const { start, run, stage, backups } = await agentStage();
  const { region } = stage.scene.topology.find(({ cluster }) => cluster === "global")!;
  start({ onlyRegion: region });
  start({ onlyRegion: b });
  const idle = start({ onlyRegion: "mars" });
  await run(10_000);
  const counts = await Promise.all(clusters.map(async (it) => (await backups(it)).length));
  expect(clusters.filter((_, at) => counts[at] === 1)).toEqual(["global", b]);
  expect(idle.notes).toEqual(["no cluster has a voter in mars; waiting for one"]);
});

test("a transaction that is too large for the stream leaves a gap with its cause", async () => {
  const { start, run, done, client, moments, nowMs } = await agentStage();
  start(ofA);
  await run(5_000);
  const beforeMs = nowMs();
  await done(client.create(`/z/${"n".repeat(8_000)}${"/a".repeat(599)}`, "", { parents: true }));
  await run(15_000);
  const { gaps, latestMs } = await moments();
  expect(gaps).toMatchObject([{ cause: "behind" }]);
  expect(gaps[0]!.fromMs).toBeLessThanOrEqual(beforeMs + 100);
  expect(latestMs).toBeGreaterThan(gaps[0]!.untilMs);
});

test("with an older release the agent goes on, and says once that it cannot report", async () => {
  const { start, run, moments, nowMs } = await agentStage();
  const older = (world: BackupWorld): Partial<BackupWorld> => ({
    openChannel: (address) =>
      standIn(world.openChannel(address), {
        admin: () => Promise.reject(new MeridianError("UNSUPPORTED", "unknown method")),
      }),
  });
  const agent = start({ ...ofA, reportMs: 5_000 }, older);
  await run(30_000);
  expect(agent.notes.filter((it) => it.includes(`cannot report to ${a}`))).toHaveLength(1);
  expect((await moments()).latestMs).toBeGreaterThan(nowMs() - 10_000);
});

test("a single backup reports only if it promises another", async () => {
  const { machine, done, stage, run, shown } = await agentStage();
  const { world } = machine();
  const { topology: nodes } = stage.scene;
  const fleet = await done(fleetStatus({ nodes }, world));
  const options = { path: "/", isOfAll: true, signal: new AbortController().signal };
  await done(backUpOnce(world, options, fleet));
  expect(stage.group(a).leader!.tree.backups).toEqual([]);
  await done(backUpOnce(world, { ...options, reportMs: 5_000 }, fleet));
  expect(shown()?.state).toBe("current");
  await run(25_000);
  expect(shown()?.state).toBe("old");
});

test("the agent of a subtree reports the zones in it", async () => {
  const { start, run, shown, treeOf } = await agentStage();
  start({ isOfAll: false, path: "/z" });
  await run(10_000);
  expect(shown()?.state).toBe("current");
  expect(treeOf("global").backups).toEqual([]);
});

/** Makes a machine see the platform as a restored copy of it. */
function restored(world: BackupWorld): Partial<BackupWorld> {
  return {
    openChannel(address) {
      const channel = world.openChannel(address);
      return standIn(channel, {
        status: async (options) => ({ ...(await channel.status(options)), incarnation: 2 }),
      });
    },
  };
}

test("a restored copy stays out of a location until the original's backup has ended", async () => {
  const { start, machine, done, stage, run, backups } = await agentStage();
  const original = start(ofA);
  await run(5_000);
  const { world } = machine(restored);
  const fleet = await done(fleetStatus({ nodes: stage.scene.topology }, world));
  const options = { ...ofA, path: "/", isOfAll: true, signal: new AbortController().signal };
  const once = async () => (await done(backUpOnce(world, options, fleet))).find(isOfA);
  const isOfA = (it: { readonly cluster: string | undefined }): boolean => it.cluster === a;
  const [{ manifest }] = (await backups()) as [Backup];
  const refusal = new RegExp(`incarnation 1 still runs, and is being backed up to ${manifest.id}`);
  expect(String((await once())?.error)).toMatch(refusal);
  expect(String((await done(start(ofA, restored).ended)).find(isOfA)?.error)).toMatch(refusal);
  expect(await backups()).toHaveLength(1);
  original.kill();
  expect((await once())?.made?.manifest.isWhole).toBe(true);
});

test("a restored cluster is shown no moment of the history that it has left", async () => {
  const { start, run, shown, diskOf } = await agentStage();
  const original = start(ofA);
  await run(5_000);
  await original.stop();
  expect(shown()?.state).toBe("current");
  diskOf(a).fill();
  start(ofA, restored);
  await run(10_000);
  expect(shown()).toMatchObject({ state: "uncovered", untilMs: 0 });
});
