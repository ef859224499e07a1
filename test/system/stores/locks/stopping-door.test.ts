/** Clients wait in etcd's `Lock` and `Election` services at a node that gets SIGTERM. */
import { expect, test } from "vitest";

import { until } from "../../support/condition.ts";
import { base64, Gateway } from "../gateway.ts";
import { StorePlatform, threeNodes } from "../store-platform.ts";

test("a node that stops takes its waiters out of the queue, and leaves its holder", async () => {
  await using platform = await StorePlatform.start(threeNodes);
  const addressAt = await platform.create("team", "etcd");
  const doorIn = (region: string) => new Gateway(addressAt(`${region}-global-1`));
  const stays = doorIn("ap");
  // The primary site usually leads, so both a follower and the leader stop.
  for (const region of ["us", "eu"]) {
    const [door, name] = [doorIn(region), base64(`/${region}`)];
    const queue = async () => (await stays.list(`/${region}/`)).map(({ key }) => key);
    const lease = await until("a lease", 30_000, () => stays.grant(3_600));
    const { key } = await until("the lock", 30_000, () => door.must("lock/lock", { name, lease }));
    // The door grants these calls their leases, so their clients cannot revoke them.
    const calls = ["lock/lock", "election/campaign"].map((method) => door.call(method, { name }));
    const ended = Promise.allSettled(calls);
    await until("both wait", 30_000, async () => (await queue()).length === 3 || undefined);

    await platform.stop(region, "SIGTERM");
    await ended;
    expect(await until("a read", 30_000, queue)).toEqual([key]);
    platform.run(region);
  }
});
