/**
 * Clients of Meridian and of the backends write while leaders crash and backends fail. `SEEDS=500`
 * runs more cases.
 */
import { codeOf, type Pending, type SessionClient, textOf } from "@meridian/replica/harness";
import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";
import { type BackedRegion, root, startRegion } from "./backed-region.ts";
import { type Backup, emptyBackup } from "./memory-backend.ts";

const seeds = Array.from({ length: Number(process.env["SEEDS"] ?? 4) }, (_, at) => at + 1);
const counter = `${root}/counter`;

/** Resolves with the response code of a request. */
type Ask = (pending: Pending) => Promise<string>;

/** Drives a client one turn at a time, reconnecting when its node fails. */
function driver(
  { group, scene }: BackedRegion,
  client: SessionClient,
  turn: (client: SessionClient, ask: Ask, number: number) => Promise<void>,
) {
  const state = { isOver: false, isIdle: false };
  let open: { readonly pending: Pending; readonly done: (code: string) => void } | undefined;
  client.onAnswer = (pending) => {
    // A write that no leader has answered stays pending and keeps its sequence number.
    const isOpen = pending.sequence > 0 && pending.response?.index === 0 && codeOf(pending) !== "";
    if (isOpen) [pending.response, client.over] = [undefined, true];
    else if (pending === open?.pending) open.done(codeOf(pending));
  };
  const revive = (): void => {
    const node = group.followers[0]?.place.node;
    if (!client.over || node === undefined) return;
    client.connect(node);
    if (open?.pending.sequence === 0) open.done("NOT_LEADER");
  };
  const ask: Ask = (pending) => new Promise((done) => (open = { pending, done }));
  const running = (async () => {
    for (let number = 0; !state.isOver; number += 1) {
      await turn(client, ask, number);
      await new Promise<void>((resolve) => scene.clock.after(scene.random() ** 4 * 600, resolve));
    }
  })().finally(() => (state.isIdle = true));
  running.catch(() => undefined);
  return { state, revive, running };
}

async function disturb(region: BackedRegion, step: () => void, more: () => Promise<void>) {
  const { scene, first, second } = region;
  const { random } = scene;
  for (let round = 0; round < 60; round += 1) {
    const chance = random();
    const system = random() < 0.7 ? first : second;
    if (chance < 0.1) await region.killLeader();
    else if (chance < 0.2) system.setAway(!system.isAway);
    else if (chance < 0.28) system.isFrozen = !system.isFrozen;
    else if (chance < 0.5)
      for (const each of [first, second]) each.setAway((each.isFrozen = false));
    else if (chance < 0.65) await more();
    const isStill = [first, second].some(({ isAway, isFrozen }) => isAway || isFrozen);
    for (let count = 0; count < 8; count += 1) {
      step();
      await scene.run(random() * (isStill && chance < 0.28 ? 1_200 : 25));
    }
  }
  for (const each of [first, second]) each.setAway((each.isFrozen = false));
}

async function settle(region: BackedRegion, drivers: readonly ReturnType<typeof driver>[]) {
  for (const { state } of drivers) state.isOver = true;
  for (let round = 0; round < 600 && !drivers.every(({ state }) => state.isIdle); round += 1) {
    for (const { revive } of drivers) revive();
    await region.scene.run(100);
  }
  expect(drivers.map(({ state }) => state.isIdle)).not.toContain(false);
  for (const { running } of drivers) await running;
  await region.level();
}

test.each(seeds)("a counter is exact while the authority stands, seed %i", async (seed) => {
  const region = await startRegion(seed, { old: { counter: 0 }, isTree: seed % 2 === 0 });
  const { first } = region;
  await region.level();
  const counts = { acknowledged: 0, own: 0, unknown: 0, stale: 0 };
  async function count(client: SessionClient, ask: Ask): Promise<void> {
    const floor = counts.acknowledged;
    const read = client.get(counter, Consistency.STRICT);
    if ((await ask(read)) !== "") return;
    if (Number(textOf(read)) < floor) counts.stale += 1;
    const version = read.response?.node?.stat?.version ?? 0;
    const data = Buffer.from(`${Number(textOf(read)) + 1}`);
    const code = await ask(client.write({ set: { path: counter, data, version } }));
    if (code === "") [counts.acknowledged, counts.own] = [counts.acknowledged + 1, counts.own + 1];
    else if (code !== "BAD_VERSION") counts.unknown += 1;
  }
  const clients = [await region.clientOf(2), await region.clientOf(3)];
  const drivers = clients.map((client) => driver(region, client, count));
  const step = (): void => {
    for (const { revive } of drivers) revive();
    if (first.isFrozen || region.scene.random() < 0.6) return;
    first.put(counter, `${Number(first.values[counter]) + 1}`);
    counts.acknowledged += 1;
  };
  // A seed may keep the backend away for most of a pass.
  for (let pass = 0; pass < 3 && counts.own <= 20; pass += 1) {
    await disturb(region, step, () => Promise.resolve());
  }
  await settle(region, drivers);
  const value = Number(first.values[counter]);
  expect([region.values(), counts.stale, region.losses()]).toEqual([first.values, 0, []]);
  expect(counts.own).toBeGreaterThan(20);
  expect(value).toBeGreaterThanOrEqual(counts.acknowledged);
  expect(value).toBeLessThanOrEqual(counts.acknowledged + counts.unknown);
});

test.each(seeds)("nothing acknowledged is lost when it changes, seed %i", async (seed) => {
  const stores = ["first", "second", "meridian"] as const;
  const failover = { dwellMs: 2_000, latencyMs: 1_000 };
  const region = await startRegion(seed, { stores, failover, isTree: seed % 2 === 0 });
  const { first, second } = region;
  const { random } = region.scene;
  await region.level();
  /** Each node's allowed final values. The first was acknowledged, and undefined means deleted. */
  const owed = new Map<string, (string | undefined)[]>();
  async function write(client: SessionClient, ask: Ask, number: number): Promise<void> {
    const path = `${root}/own-${client.sessionId}-${Math.floor(number / 8 + random() * 3)}`;
    const known = owed.get(path) ?? [undefined];
    const data = known.at(-1) !== undefined && random() < 0.4 ? undefined : `${number}`;
    const change = () =>
      data ? client.set(path, data) : client.write({ delete: { path, version: -1 } });
    const code = await ask(known.at(-1) === undefined ? client.create(path, data) : change());
    // A node may be unexpectedly missing or present only after an unknown outcome.
    expect(["", "UNKNOWN"].includes(code) || known.length > 1, `${path} ${code}`).toBe(true);
    owed.set(path, code === "" ? [data] : [...known, data]);
  }
  const clients = [await region.clientOf(2), await region.clientOf(3)];
  const drivers = clients.map((client) => driver(region, client, write));
  const natives = new Map<string, { readonly name: string; readonly data: string }>();
  const step = (): void => {
    for (const { revive } of drivers) revive();
    const system = random() < 0.5 ? first : second;
    if (system.isFrozen || random() < 0.7) return;
    const path = `${root}/native-${system.name}-${Math.floor(random() * 40)}`;
    const data = `${random()}`;
    system.put(path, data);
    natives.set(path, { name: system.name, data });
  };
  const backups = new Map<string, Backup>();
  await disturb(region, step, async () => {
    const [chance, system] = [random(), random() < 0.5 ? first : second];
    if (chance < 0.5)
      await region.ask({ to: stores[Math.floor(random() * 3)] ?? "" }).catch(() => {});
    else if (chance < 0.75) backups.set(system.name, system.backup);
    else {
      system.restore(chance < 0.85 ? emptyBackup : (backups.get(system.name) ?? emptyBackup));
      for (const [path, { name }] of natives) if (name === system.name) natives.delete(path);
    }
  });
  await settle(region, drivers);
  await region.scene.run(3_000);
  await region.level();
  const values = region.values();
  expect([first.values, second.values]).toEqual([values, values]);
  expect(owed.size).toBeGreaterThan(10);
  expect([...owed].filter(([path, known]) => !known.includes(values[path]))).toEqual([]);
  const journal = region.losses().map(String);
  const isKept = ([path, { data }]: readonly [string, { readonly data: string }]): boolean => {
    return values[path] === data || journal.includes(`${path},${data}`);
  };
  expect([...natives].filter((entry) => !isKept(entry))).toEqual([]);
});
