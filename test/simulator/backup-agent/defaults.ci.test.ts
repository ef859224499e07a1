/** A backup with default settings neither exposes encrypted data, nor silently lacks a write. */
import { fleetStatus } from "@meridian/admin";
import { type BackupOptions, backUpOnce, type BackupWorld, stateAt } from "@meridian/backup";
import { standIn } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { a, b, c } from "../zones/staged.ts";
import { agentStage } from "./agent-stage.ts";

type Made = Awaited<ReturnType<typeof agentStage>>;
type Change = Parameters<Made["machine"]>[0];

/** Takes a single backup, by default of what the region b holds. */
async function backUp(made: Made, options: Partial<BackupOptions> = {}, change?: Change) {
  const { world, notes } = made.machine(change);
  const fleet = await made.done(fleetStatus({ nodes: made.stage.scene.topology }, world));
  const zones = made.treeOf("global").holding.zones.zones;
  const all = { path: "/", isOfAll: false, signal: new AbortController().signal, ...options };
  const results = await made.done(backUpOnce({ ...world, region: b }, all, { ...fleet, zones }));
  return { results, lagging: results.flatMap((it) => it.made?.lagging ?? []), notes };
}

/** Makes a machine see nodes that encrypt their data while `isOn` says so. */
function encrypting(isOn: () => boolean = () => true): Change {
  return (world: BackupWorld) => ({
    openChannel(address) {
      const channel = world.openChannel(address);
      return standIn(channel, {
        status: async (options) => ({ ...(await channel.status(options)), encrypted: isOn() }),
      });
    },
  });
}

test("a single backup of nodes that encrypt needs a key, or the choice of plain text", async () => {
  const made = await agentStage();
  await expect(backUp(made, {}, encrypting())).rejects.toThrow(/--key FILE.*--unencrypted/);
  expect(await made.diskOf().files.list()).toEqual([]);
  for (const [choice, encryption] of [
    [{ isEncrypted: true }, "on"],
    [{ allowsPlainText: true }, "off"],
  ] as const) {
    await backUp(made, { ...choice, reportMs: 5_000 }, encrypting());
    expect(made.treeOf().backups).toMatchObject([{ report: { encryption } }]);
  }
});

test("an agent without a key ends, also if the nodes begin to encrypt later", async () => {
  const { start, run, done, backups, treeOf } = await agentStage();
  const refused = await done(start({ onlyRegion: a }, encrypting()).ended);
  expect(String(refused[0]?.error)).toContain("--unencrypted");
  expect(await backups()).toEqual([]);

  let isOn = false;
  const agent = start(
    { onlyRegion: a, reportMs: 5_000 },
    encrypting(() => isOn),
  );
  await run(10_000);
  expect(treeOf().backups).toMatchObject([{ report: { encryption: "off", fault: "" } }]);
  isOn = true;
  await run(10_000);
  expect(String((await done(agent.ended))[0]?.error)).toContain("--unencrypted");
});

test("a single backup waits for a mirror that lacks an acknowledged write", async () => {
  const made = await agentStage();
  made.link(a, b, { delayMs: 600 });
  await made.run(5_000);
  const { world } = made.machine();
  const fleet = await made.done(fleetStatus({ nodes: made.stage.scene.topology }, world));
  // A client that is connected already reads the mirror at once.
  const near = { ...world, connect: () => Promise.resolve(made.at(b)) };
  await made.done(made.client.set("/z/key", "acknowledged"));
  const options = { path: "/", isOfAll: false, signal: new AbortController().signal };
  const [result] = await made.done(backUpOnce(near, options, fleet));
  const { nodes } = await stateAt(made.diskOf().files, result!.made!.manifest, Infinity);
  expect(atob(nodes.get("/z/key")?.data ?? "")).toBe("acknowledged");
  expect(result?.made?.lagging).toEqual([]);
});

test("a single backup names a home that is cut off, if it needs that home's mirror", async () => {
  const made = await agentStage();
  for (const other of ["global", b, c]) made.link(a, other, { cut: true });
  const { lagging, notes } = await backUp(made);
  expect(lagging).toEqual([a]);
  expect(notes.join()).toContain(`may lack the last acknowledged writes of ${a}`);
  expect((await backUp(made, { path: "/z" })).lagging).toEqual([a]);
  expect((await backUp(made, { path: "/meridian" })).lagging).toEqual([]);
  expect((await backUp(made, { isOfAll: true, onlyRegion: b })).lagging).toEqual([]);
});
