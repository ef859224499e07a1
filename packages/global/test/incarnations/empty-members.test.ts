/** Empty members never depose a member that has data, even if they are a quorum of the settings. */
import { AdmissionError } from "@meridian/replica";
import { type GroupOptions, Scene, SessionClient } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { describe, expect, test } from "vitest";
import { GlobalMember, moveToIncarnation } from "../../src/index.ts";

const make: GroupOptions["make"] = (options, restart) =>
  new GlobalMember({
    ...options,
    onIncarnation: (change) =>
      restart(change.incarnation, (storage, disk) =>
        moveToIncarnation(storage, change, disk, silentLog),
      ),
  });

/** Starts three sites, and destroys all but the site `kept`. */
async function afterLoss(voters: number) {
  const groups = ["kept", "second", "third"].map((name) => ({ name, region: name, voters }));
  const plan = { cluster: "global", voters: 0, groups };
  const scene = new Scene(voters, [plan]);
  const group = await scene.group(plan, { make });
  const client = new SessionClient(scene, "client", 7, 600_000);
  await client.open((await group.led()).place.node);
  await scene.answered(client.create("/global/kept", "1"));
  await scene.run(20_000);
  const [kept, lost] = [group.names.slice(0, voters), group.names.slice(voters)];
  for (const name of lost) {
    group.crash(name);
    group.disk(name)?.wipe();
  }
  await scene.run(10_000);
  return { scene, group, kept, lost };
}

describe.each([1, 3])("with sites of %i", (voters) => {
  test("empty members are refused by a promoted site, which goes on leading", async () => {
    const { scene, group, kept, lost } = await afterLoss(voters);
    const { admin } = group.life("kept-1").part.services();
    const promotion = admin?.forcePromote?.({ region: "kept", acceptLoss: true }, {} as never);
    await scene.clock.settled(Promise.resolve(promotion));
    await scene.until("it leads", () => group.leader?.incarnation === 2 && group.leader.ready);
    for (const name of lost) await group.boot(name, 2);
    await scene.run(20_000);
    expect(kept).toContain(group.leader?.place.node);
    for (const name of lost) expect(group.fatal.get(name)).toBeInstanceOf(AdmissionError);
  });

  test("a site follows no leader that empty members elect while it is cut off", async () => {
    const { scene, group, kept, lost } = await afterLoss(voters);
    scene.isolate(...kept);
    for (const name of lost) await group.boot(name);
    await scene.run(30_000);
    scene.heal();
    await scene.run(20_000);
    for (const name of kept) {
      expect([group.member(name).leader, group.fatal.get(name)]).toEqual([undefined, undefined]);
      expect(group.member(name).tree.stat("/global/kept")).toBeDefined();
    }
  });
});
