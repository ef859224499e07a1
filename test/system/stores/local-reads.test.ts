/** Stores keep their local strict reads when they move. */
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Gateway } from "./gateway.ts";
import { StorePlatform, threeHomes } from "./store-platform.ts";
import { openSession } from "./zookeeper-client.ts";

test("a region serves the strict reads of a moved store, with the home's numbers", async () => {
  const processes = { all: ["us-1", "us-global-1", "ap-global-1", "sa-witness-1", "us-america-1"] };
  const regions = { us: { voters: 1 } };
  await using platform = await StorePlatform.start({
    ...threeHomes,
    regions,
    processes,
    hasMetrics: true,
  });
  const flags = ["--home", "global", "--strict-reads", "local"];
  const etcd = new Gateway((await platform.create("e", "etcd", ...flags))("us-1"));
  const zookeeper = (await platform.create("z", "zookeeper", ...flags))("us-1");
  const counts = async (): Promise<readonly string[]> => {
    const page = await fetch(`http://${platform.hostOf("us-1")}:${platform.sparePort}/metrics`);
    return (await page.text()).match(/^meridian_strict_reads_total.*"local".*/gm) ?? [];
  };
  const locally = <T>(read: () => Promise<T>): Promise<T> =>
    until("the region serves a read", 20_000, async () => {
      const [before, answer, after] = [await counts(), await read(), await counts()];
      return before.join() === after.join() ? undefined : answer;
    });
  const range = async (more: object = {}) => {
    const { header, kvs } = await etcd.must("kv/range", {
      key: btoa("/"),
      range_end: btoa("0"),
      ...more,
    });
    return { revision: header.revision, kvs };
  };
  // Only the home filters by revisions.
  const atHome = { min_mod_revision: 1 };
  await etcd.put("/kept", "v", { lease: await etcd.grant(600) });
  await etcd.put("/changed", "v");
  for (const to of ["america", "global"]) {
    await platform.must("store", "move", "e", "--to", to);
    expect(await locally(range)).toEqual(await range(atHome));
    await etcd.put("/changed", to);
    expect(await locally(range)).toEqual(await range(atHome));
  }
  await platform.must("store", "move", "z", "--to", "america");
  using session = await until("a session opens", 20_000, () => openSession(zookeeper));
  expect(await locally(() => session.ask("sync", "/"))).toEqual(["/"]);
});
