import { oneOf } from "../platform/shape.ts";
import { auditQueue, contend, type Contender, type Grant } from "./contention.ts";
import type { Answer } from "../doors/etcd-client.ts";
import type { EtcdStore } from "./etcd-store.ts";
import { grant, type Granted, noLease, revoke } from "./lease-work.ts";
import type { Life } from "./log.ts";
import type { Site } from "./site.ts";
import type { World } from "./world.ts";

/** At every site, contends for a lock and in an election of etcd, with and without a lease. */
export function lockWork(world: World, store: EtcdStore): void {
  const shareWithoutLease = oneOf(world.random, [0, 0, 0.3]);
  // The last two sites are the regional nodes, whose doors forward their calls.
  for (const site of world.sites.slice(-2)) queueAmidFault(world, store, site);
  // With one name, most calls wait. With more, many find the lock free.
  const length = oneOf(world.random, [1, 4]);
  for (const method of ["Lock", "Campaign"] as const) {
    const names = Array.from({ length }, (_, number) => `${method}-${number}`);
    for (const name of names) auditQueue(world, queueOf(store, name));
    for (const site of world.sites) {
      world.repeat(`etcd ${method} at ${site.name}`, async () => {
        const hasLease = world.random() >= shareWithoutLease;
        // Some leases end while their clients wait or hold.
        const seconds = oneOf(world.random, [2, 60, 60, 60, 60]);
        const lease = hasLease ? await grant(world, store, site, seconds) : undefined;
        if (hasLease && lease === undefined) return;
        world.counter.count(hasLease ? "locks with a lease" : "locks without a lease");
        // A fault wakes the client, and so meets its call.
        await world.doze(2 * world.paceMs * world.random());
        const name = oneOf(world.random, names);
        await contend(world, contenderOf({ world, store, site, method, name, lease }), site);
      });
    }
  }
}

/**
 * Three clients ask for a lock of their own: one before the fault, one at a site just as it begins,
 * and one later. Each holds it until the fault is over, when the faulty node may clean up.
 */
function queueAmidFault(world: World, store: EtcdStore, site: Site): void {
  const method = oneOf(world.random, ["Lock", "Campaign"] as const);
  const name = `${method}-${site.name}`;
  const dwell = () => world.until("ended").then(() => world.sleep(1_000));
  const starts = {
    before: () => Promise.resolve(),
    amid: () => world.until("begun"),
    later: () => world.until("begun").then(() => world.sleep(3_000 * world.random())),
  };
  auditQueue(world, queueOf(store, name));
  for (const [when, start] of Object.entries(starts)) {
    const at = when === "amid" ? site : oneOf(world.random, world.sites);
    world.spawn(`${name} at ${at.name}`, async () => {
      const lease = await grant(world, store, at, 60);
      await start();
      const contender = contenderOf({ world, store, site: at, method, name, lease });
      await contend(world, { ...contender, dwell }, at);
    });
  }
}

function queueOf(store: EtcdStore, name: string): string {
  return store.pathOf(Buffer.from(`${name}/0`)).slice(0, -1);
}

interface Turn {
  readonly world: World;
  readonly store: EtcdStore;
  readonly site: Site;
  readonly method: "Lock" | "Campaign";
  readonly name: string;
  readonly lease: Granted | undefined;
}

function contenderOf(turn: Turn): Contender<Site> {
  const { world, store, site, method, name, lease } = turn;
  const queue = queueOf(store, name);
  const tag = world.nextValue("@");
  const values: string[] = [];
  const path = lease && `${queue}${BigInt(lease.ID).toString(16)}`;
  const isOwn = (life: Life): boolean => life.path === path || values.includes(life.value);
  // An abandoned call withdraws the key if its write has landed after that of its repetition, which
  // then fails, as in etcd. Only a candidate's values show the order of the two writes.
  const isOvertaken = (at: Site, value: string | undefined): boolean =>
    at !== site && world.log.ledger.valuesOf(path!).at(-1) !== value;
  return {
    name: `${method} ${tag} of ${site.name}`,
    queue,
    isOwn: lease || method === "Campaign" ? isOwn : undefined,
    others: lease ? world.sites.filter((it) => it !== site) : [],
    revoke: lease && (() => revoke(world, store, oneOf(world.random, world.sites), lease)),
    async ask(at, patience) {
      const value = method === "Campaign" ? world.nextValue("@") : undefined;
      if (value !== undefined) values.push(value);
      world.tell(`${tag} asks for ${path ?? queue}`);
      const request = {
        name: Buffer.from(name),
        lease: lease?.ID,
        value: Buffer.from(value ?? ""),
      };
      const service = method === "Lock" ? "v3lockpb.Lock" : "v3electionpb.Election";
      const options = { value, patience, expected: noLease, signal: world.closing.signal };
      const outcome = await store.call(at, `${service}/${method}`, request, options);
      if (outcome.kind !== "done") return outcome;
      if (outcome.answer === undefined && !lease?.model.hasExpired && !isOvertaken(at, value))
        world.report("waiter loses its place", `${at.name} has lost the key of ${tag}`);
      return { kind: "done", answer: outcome.answer && grantOf(turn, at, outcome.answer) };
    },
  };
}

function grantOf({ world, store, method }: Turn, site: Site, answer: Answer): Grant {
  const { key, leader } = answer;
  let at = site;
  const release = async (): Promise<boolean> => {
    if (method === "Campaign" && world.random() < 0.3) {
      const value = world.nextValue();
      const options = { value, patience: world.patience(), expected: /not leader|lease not found/ };
      const request = { leader, value: Buffer.from(value) };
      await store.call(at, "v3electionpb.Election/Proclaim", request, options);
    }
    const { kind } = await (method === "Lock"
      ? store.call(at, "v3lockpb.Lock/Unlock", { key })
      : store.call(at, "v3electionpb.Election/Resign", { leader }));
    at = oneOf(world.random, world.sites);
    return kind === "done";
  };
  return { path: store.pathOf(method === "Lock" ? key : leader.key), release };
}
