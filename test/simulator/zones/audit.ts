import type { Meridian } from "@meridian/client";
import { markOf, type Plot, type Seen, type Sighting, type Table } from "./history.ts";
import { permits, zoneAt } from "./policy.ts";
import { deadlineMs, type Recorder, seen } from "./recorder.ts";

/** How long servers may take to remove restricted data from their disks. */
const purgeMs = 60_000;

/** Reads a plot at rest in every region, from the nearest copy and from the owner. */
export async function audit(recorder: Recorder, { root, use }: Plot): Promise<void> {
  for (const { client, region } of recorder.stage.clients) {
    for (const mode of [undefined, "strict"] as const) {
      await recorder.call({ verb: "list", path: root, mode, root, region }, async () => {
        return { nodes: await list(client, root, mode ?? "regional") };
      });
    }
    if (use === "sparse") continue;
    const [counter, guarded] = [`${root}/counter`, `${root}/guarded`];
    await recorder.call({ verb: "count", path: counter, root, region }, async () => {
      return { number: await client.counter(counter).get({ deadlineMs }) };
    });
    if (use !== "full") continue;
    await recorder.call({ verb: "trespass", path: guarded, root, region }, async () => {
      await client.set(guarded, "mark:trespass", { deadlineMs });
    });
  }
}

/** Returns the nodes that a plot's writer has made, without those of locks and counters. */
export async function list(
  client: Meridian,
  root: string,
  consistency: "strict" | "regional",
): Promise<readonly Seen[]> {
  const options = { consistency, deadlineMs, withData: true, withStats: true };
  const { children } = await client.children(root, options);
  return children
    .map(({ name, data, stat }) =>
      seen(`${root}/${name}`, Buffer.from(data ?? "").toString(), stat),
    )
    .filter(({ value }) => value.startsWith("mark:"));
}

/** Records which disks have values of restricted plots, once the servers had time to purge them. */
export async function searchDisks(recorder: Recorder, table: Table): Promise<void> {
  const { history, stage, counter } = recorder;
  const roots = history.plots
    .map(({ root }) => root)
    .filter((root) => (zoneAt(table, root).residency ?? "all") !== "all");
  const untilMs = recorder.nowMs + purgeMs;
  for (;;) {
    const found = roots.flatMap((root) => sightingsOf(recorder, root));
    const isPurged = found.every(
      (it) => it.isWitness || permits(zoneAt(table, it.root), it.region),
    );
    if (isPurged || recorder.nowMs >= untilMs) {
      history.sightings.push(...found);
      // A search that finds nothing where the data belongs would prove nothing.
      return counter.count("marks on disks", found.length);
    }
    await stage.scene.run(3_000);
  }
}

function sightingsOf({ stage, history }: Recorder, root: string): readonly Sighting[] {
  const foundIn = history.rounds.length - 1;
  return stage.scene.topology.flatMap(({ cluster, node, region, role }) => {
    const disk = stage.group(cluster).disk(node);
    return [...history.rounds.keys()]
      .filter((round) => (disk?.find(Buffer.from(markOf(root, round))) ?? []).length > 0)
      .map((writtenIn) => ({
        root,
        node,
        region,
        isWitness: role === "witness",
        writtenIn,
        foundIn,
      }));
  });
}
