/** An operator caps a store on one node, and sees that it is at its limit. */
import { connect } from "node:http2";
import { expect, onTestFinished, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { openCall } from "./grpc-client.ts";

test("a cap refuses, shows everywhere, outlasts a restart, and can be lifted", async () => {
  await using scratch = new Scratch("caps");
  const port = await claimPorts("servers");
  const [doors, metrics] = [{ ports: `${port}-${port}` }, { listen: `127.0.0.1:${port + 1}` }];
  await using cluster = await Cluster.start(scratch, 1, { doors, metrics });
  const environment = { MERIDIAN_ENDPOINTS: cluster.nodes[0]?.address ?? "" };
  const run = (line: string) => meridian(line.split(" "), { environment });
  const must = (line: string) => meridianOk(line.split(" "), { environment });
  const page = async () => await (await fetch(`http://${metrics.listen}/metrics`)).text();
  const measured = (pattern: RegExp) =>
    until(`metrics match ${pattern}`, 10_000, async () => pattern.exec(await page())?.[0]);

  await must("store create s --protocol etcd --max-share 50% --max-connections 1,000");
  await must("store set s --max-watches 2");
  const refusal = { code: 2, stderr: expect.stringContaining("or `none` for no cap") };
  expect(await run("store set s --max-watches 0")).toMatchObject(refusal);
  await cluster.nodes[0]?.stop();
  cluster.nodes[0]?.start();
  await until("the store has its door", 30_000, () => must("store show s"));

  const session = connect(`http://127.0.0.1:${port}`).on("error", () => {});
  onTestFinished(() => session.destroy());
  const watch = openCall(session, "Watch");
  for (const key of ["a", "b", "c"]) watch.send({ create_request: { key } });
  await watch.upTo("cancel_reason");

  await measured(/^meridian_alarm\{kind="store-limited"\} 1$/m);
  const text = await page();
  expect(text).toContain('meridian_store_held{store="s",resource="watches"} 2\n');
  expect(text).toContain('meridian_store_refused_total{store="s",resource="watches"} 1\n');
  expect(text).toMatch(/^meridian_store_busy_seconds_total\{store="s"\} /m);
  const told = /^meridian: store s is at its limit for watches on local-1; .* ip:127.0.0.1: .*\n$/;
  expect(await run("status")).toMatchObject({ code: 0, stderr: expect.stringMatching(told) });
  expect((await must("events")).match(/alarm .*store s\b.*/g)).toEqual([
    expect.stringContaining("limit for watches on local-1; its largest caller is ip:127.0.0.1"),
  ]);
  expect(await run("store ls")).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/HEALTH\ns .* throttled\n/),
    stderr: expect.stringContaining("store s is at its limit for watches on local-1"),
  });
  expect(await must("store show s")).toMatch(/max watches +2 .*\nwatches +local-1 +2 .* yes/s);
  const shown = JSON.parse(await must("store show s -o json")) as { uses: readonly object[] };
  expect(shown).toMatchObject({ percentMax: 50, connectionsMax: 1_000, watchesMax: 2 });
  expect(shown.uses[0]).toMatchObject({ resource: "watches", node: "local-1", isAtLimit: true });

  await must("store set s --max-watches none");
  watch.send({ create_request: { key: "c" } });
  await measured(/held\{store="s",resource="watches"\} 3$/m);
  const put = openCall(session, "Put");
  put.send({ key: "c", value: "served" });
  await put.end();
  await watch.upTo("served");
  await measured(/^meridian_alarm\{kind="store-limited"\} 0$/m);
  expect(await must("store ls")).not.toContain("throttled");

  await must("store rm s --delete-data --yes");
  const isGone = async () => !/store="(s|\/stores\/s)"/.test(await page()) || undefined;
  await until("the store's series are gone", 15_000, isGone);
});
