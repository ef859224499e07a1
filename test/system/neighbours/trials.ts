/** Tries offences beside honest neighbours. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";

import { patienceMs, settlesWithin, until } from "../support/condition.ts";
import { Neighbour } from "./neighbours.ts";
import type { Offence } from "./offence.ts";
import { Offender } from "./offender.ts";
import type { Row } from "./rows.ts";
import { nodeOf, SharedNodes } from "./shared-nodes.ts";

/** How long an offender keeps what it has got. */
const lingerMs = 1_500;

/** Declares a test for each row. They share one set of nodes until a row fails. */
export function testOffences(rows: readonly Row[]): void {
  let shared: SharedNodes | undefined;
  afterAll(() => shared?.[Symbol.asyncDispose]());

  for (const [number, { name, place, offence }] of rows.entries()) {
    test(`a tenant that ${name} at the ${place} harms no neighbour`, async () => {
      const nodes = (shared ??= await SharedNodes.start());
      const store = offence.protocol === "native" ? "" : `offender-${number}`;
      try {
        if (store !== "") await nodes.create(store, offence.protocol);
        const term = await nodes.term();
        console.log(await trial(nodes, name, offence, { store, node: nodeOf[place] }));
        expect({ dead: nodes.platform.dead, term: await nodes.term() }).toEqual({ dead: [], term });
        if (store !== "") await nodes.remove(store);
      } catch (error) {
        const { dead } = nodes.platform;
        console.log(nodes.lastLogLines());
        shared = undefined;
        await nodes[Symbol.asyncDispose]();
        throw dead.length > 0 ? new Error(`${dead.join(", ")} died`, { cause: error }) : error;
      }
    });
  }
}

async function trial(
  nodes: SharedNodes,
  name: string,
  offence: Offence,
  { store, node }: { readonly store: string; readonly node: string },
): Promise<string> {
  const { protocol, resources, refusal } = offence;
  const refusedCount = async (): Promise<number> => {
    const all = await nodes.samples("meridian_store_refused_total", store);
    const own = all.filter(({ resource }) => resources.some((it) => it === resource));
    return own.reduce((sum, { value }) => sum + value, 0);
  };
  const held = async () => {
    const all = await nodes.samples("meridian_store_held", store);
    return all.filter(({ resource }) => resource !== "time");
  };
  const refusedBefore = await refusedCount();
  const neighbours = await Promise.all(
    (["etcd", "zookeeper"] as const).flatMap((own) => {
      return Object.values(nodeOf).map((at) => Neighbour.start(own, nodes.addressOf(own, at)));
    }),
  );
  using _ = { [Symbol.dispose]: () => neighbours.forEach((it) => it[Symbol.dispose]()) };
  const [address, sinceMs] = [nodes.addressOf(store, node), performance.now()];
  {
    await using offender = new Offender(name, address);
    expect(await settlesWithin(offender.done, patienceMs(90_000)), "the offence ends").toBe(true);
    await offender.done;
    await sleep(lingerMs);
    const isRefused = offender.refusals.some((text) => refusal?.test(text));
    const isCounted = resources.length === 0 || (await refusedCount()) > refusedBefore;
    expect({ isRefused, isCounted, told: offender.refusals }).toMatchObject(
      refusal === undefined ? {} : { isRefused: true, isCounted: true },
    );
  }
  const stoppedAtMs = performance.now();
  await offence.undo?.(address);
  await until("the offender is served again", 20_000, async () => {
    if (protocol === "native") return await nodes.platform.must("set", "/global/offender", "");
    await (await Neighbour.start(protocol, address)).stop();
    return true;
  });
  const servedMs = performance.now() - stoppedAtMs;
  await Promise.all(neighbours.map((it) => it.stop()));
  await until("the nodes hold nothing of the offender", 5_000, async () => {
    // The test and the nodes use the native port too.
    const left = (await held()).filter(({ value }) => store !== "" || value > 16);
    if (left.length > 0) throw new Error(JSON.stringify(left));
    return true;
  });
  const timesMs = neighbours.flatMap((it) => it.timesMs).toSorted((a, b) => a - b);
  const [p99Ms, maxMs] = [timesMs[Math.floor(0.99 * timesMs.length)], timesMs.at(-1)];
  return (
    `${name}, at ${node} for ${Math.round(stoppedAtMs - sinceMs)} ms: the neighbours' p99 is ` +
    `${p99Ms?.toFixed(0)} ms, at most ${maxMs?.toFixed(0)}; served after ${servedMs.toFixed(0)} ms`
  );
}
