import { randomOf } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { RawClient } from "../support/client.ts";
import { openFarDoor } from "../support/far-door.ts";
import { openDoors } from "../support/live-door.ts";
import { isInstalled, newestEtcd, startEtcd } from "../support/real-etcd.ts";
import { Comparison, firstDifference } from "./comparison.ts";

const steps = Number(process.env["MERIDIAN_ORACLE_STEPS"] ?? 400);
const firstSeed = Number(process.env["MERIDIAN_ORACLE_SEED"] ?? 1);
/** Steps per script. Any further steps run as new scripts with the following seeds. */
const scriptSteps = 1_000;
/** Number of scripts to run concurrently. Each spends most of its time waiting for the disk. */
const lanes = 4;

/** Runs a script against a fresh etcd and a fresh door, and describes any difference. */
async function differenceOf(
  seed: number,
  count: number,
  isFar: boolean,
): Promise<string | undefined> {
  const [real, live] = await Promise.all([startEtcd(newestEtcd()), openDoors()]);
  const far = isFar
    ? await openFarDoor(live.members, { root: "/regions/us-west/etcd" })
    : undefined;
  const clients = [real.address, (far ?? live.doors[0])?.address ?? ""].map(
    (one) => new RawClient(one),
  );
  const [etcd, door] = clients as [RawClient, RawClient];
  try {
    const difference = await new Comparison(etcd, door).run(randomOf(seed), count);
    if (difference === undefined) return undefined;
    const { place, step, etcd: expected, door: found } = difference;
    const told = `${firstDifference(expected, found)}\n${JSON.stringify(step)}`;
    return `seed ${seed}, step ${place}: ${told}\n`;
  } finally {
    for (const client of clients) client.close();
    await far?.close();
    await Promise.all([real.close(), live.close()]);
  }
}

const places = ["at home", "in another region"];
const patient = { timeout: 3_600_000 };

test.for(places)("a door %s answers as a real etcd does", patient, async (where, context) => {
  context.skip(!isInstalled(newestEtcd(), "--version"), "needs etcd: apt-get install etcd-server");
  const scripts = Array.from({ length: Math.ceil(steps / scriptSteps) }, (_, place) => {
    return { seed: firstSeed + place, count: Math.min(scriptSteps, steps - place * scriptSteps) };
  });
  const differences: string[] = [];
  const runLane = async (): Promise<void> => {
    for (let script = scripts.shift(); script !== undefined; script = scripts.shift()) {
      // oxlint-disable-next-line no-await-in-loop -- a lane runs one script at a time
      const difference = await differenceOf(script.seed, script.count, where !== "at home");
      if (difference !== undefined) differences.push(difference);
    }
  };
  await Promise.all(Array.from({ length: Math.min(lanes, scripts.length) }, runLane));
  expect(differences).toEqual([]);
});
