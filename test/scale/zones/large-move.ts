import { setTimeout as sleep } from "node:timers/promises";
import type { Meridian } from "@meridian/client";
import { deadlineMs, GroupedPlatform } from "../../system/groups/grouped-platform.ts";
import { Scratch } from "../../system/support/scratch.ts";
import { type Testimony, witness } from "./witness.ts";

const regions = ["us-west", "eu-west", "apac"];
const lagMs = 2_000;
const width = 500;

/**
 * Moves a zone to another region and on to a group, while it is written, locked and watched. The
 * mirror in apac lags behind each old home, so the table reaches it before the last writes.
 */
export async function moveLarge(
  nodes: number,
  say: (line: string) => void,
): Promise<Testimony & { readonly pausesMs: readonly (number | undefined)[] }> {
  await using scratch = new Scratch("large-move");
  await using platform = await GroupedPlatform.start(scratch, {
    groups: { global: ["us-east"], east: ["us-east"] },
    regions,
    zones: [{ prefix: "/large", consistency: "regional", home: "us-west" }],
    hasLatency: true,
    processPer: "node",
  });
  const writer = await platform.client("us-west");
  const readers = await Promise.all(regions.map((region) => platform.client(region)));
  const parents = Array.from({ length: Math.ceil(nodes / width) }, (_, at) => `/large/${at}`);
  for (const parent of parents) {
    const paths = [parent, ...Array.from({ length: width - 1 }, (_, at) => `${parent}/${at}`)];
    await writer.multi(paths.map((path) => ({ kind: "create", path, data: path })));
  }
  const testify = await witness("/large/busy", writer, readers);
  const locks = await Promise.all(readers.map((it) => it.lock(`/large/${it.region}`).acquire()));
  const pausesMs = [];
  for (const [from, to] of Object.entries({ "us-west": "eu-west", "eu-west": "east" })) {
    platform.network.delay("apac", lagMs, from);
    await sleep(2 * lagMs);
    say(`moving to ${to}`);
    pausesMs.push((await writer.zones.move("/large", to, { deadlineMs })).pauseMs);
    say(`moved to ${to}`);
    await sleep(3 * lagMs);
    platform.network.heal();
  }
  const testimony = await testify();
  const faults = [...testimony.faults];
  for (const [place, reader] of readers.entries()) {
    const [held, rival] = [locks[place], writer.lock(`/large/${reader.region}`)];
    if (held?.isHeld !== true || (await rival.tryAcquire()) !== undefined) {
      faults.push(`${reader.region} has lost its lock`);
    }
    faults.push(...(await lossesIn(reader, parents, place === 0 ? "strict" : "regional")));
  }
  return { ...testimony, faults, pausesMs };
}

async function lossesIn(
  client: Meridian,
  parents: readonly string[],
  consistency: "strict" | "regional",
): Promise<readonly string[]> {
  const [queue, losses] = [parents.values(), [] as string[]];
  const read = async (): Promise<void> => {
    for (const parent of queue) {
      const { children } = await client.children(parent, { consistency, withData: true });
      const { length } = children.filter(({ name, data = [] }) => {
        return Buffer.from(data).toString() === `${parent}/${name}`;
      });
      if (length !== width - 1) losses.push(`${client.region} reads ${length} nodes in ${parent}`);
    }
  };
  await Promise.all(Array.from({ length: 8 }, read));
  return losses;
}
