import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

interface Pair {
  readonly value: string;
}
interface Answer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly Pair[];
  readonly message?: string;
}

test("old revisions and former values survive snapshots, kills and restarts", async () => {
  await using scratch = new Scratch("etcd-versions");
  const door = `127.0.0.1:${await claimPorts("servers")}`;
  const settings = {
    doors: { etcd: { listen: door } },
    limits: { snapshotEntries: 40, keptEntries: 10 },
  };
  await using cluster = await Cluster.start(scratch, 1, settings);
  const post = (method: string, body: object) =>
    fetch(`http://${door}/v3/${method}`, { method: "POST", body: JSON.stringify(body) });
  const call = async (method: string, body: object) =>
    (await (await post(method, body)).json()) as Answer;
  const key = btoa("/k");
  const revisions: string[] = [];
  const [node] = cluster.nodes;
  for (const signal of ["SIGKILL", "SIGTERM", "SIGKILL"] as const) {
    for (let step = 0; step < 70; step += 1) {
      const { header } = await call("kv/put", { key, value: btoa(String(revisions.length)) });
      revisions.push(header.revision);
      if (step % 10 === 0)
        await call("kv/put", { key: btoa("/large"), value: btoa("v".repeat(1e6)) });
    }
    await node?.stop(signal);
    node?.start();
    await cluster.untilWritable();
    await until("the door answers", 30_000, async () => (await call("kv/range", { key })).kvs);
  }
  expect(node?.output).toContain("snapshot taken");

  const values = revisions.map((_, at) => String(at));
  const read = await Promise.all(revisions.map((revision) => call("kv/range", { key, revision })));
  expect(read.map(({ kvs, message }) => message ?? atob(kvs?.[0]?.value ?? ""))).toEqual(values);
  const watch = await post("watch", { create_request: { key, start_revision: 1, prev_kv: true } });
  const before: string[] = [];
  let rest = "";
  for await (const chunk of watch.body!.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const { result } = JSON.parse(line) as { result: { events?: { prev_kv?: Pair }[] } };
      expect(result).not.toHaveProperty("canceled");
      before.push(...(result.events ?? []).map(({ prev_kv: pair }) => atob(pair?.value ?? "")));
    }
    if (before.length >= values.length) break;
  }
  expect(before).toEqual(["", ...values.slice(0, -1)]);
});
