import { chosenSessionOf, sessionOf } from "@meridian/serving";
import type { Answer } from "../doors/etcd-client.ts";
import { between, oneOf } from "../platform/shape.ts";
import type { EtcdStore } from "./etcd-store.ts";
import type { Lease } from "./leases.ts";
import type { Site } from "./site.ts";
import type { World } from "./world.ts";

/** A lease that has been granted. */
export interface Granted {
  readonly ID: string;
  readonly model: Lease;
}

/** The error of a call whose lease has ended. */
export const noLease = /lease not found/;

/** At every site, keeps one etcd lease alive. */
export async function steadyLeases(world: World, store: EtcdStore): Promise<void> {
  await Promise.all(world.sites.map((site) => keepAlive(world, store, site)));
}

/** At every site, renews etcd leases late, or after their revocation. */
export function leaseWork(world: World, store: EtcdStore): void {
  for (const site of world.sites) {
    world.repeat(`late renewals at ${site.name}`, () => renewLate(world, store, site));
    world.repeat(`revocations at ${site.name}`, () => renewRevoked(world, store, site));
  }
}

/** Grants a lease. Returns undefined if the call has failed. */
export async function grant(
  world: World,
  store: EtcdStore,
  site: Site,
  seconds: number,
): Promise<Granted | undefined> {
  const sentAtMs = world.nowMs();
  const chosen = world.random() < 0.3 ? between(world.random, 1, 2 ** 40) : 0;
  const outcome = await store.call(site, "Lease/LeaseGrant", { TTL: seconds, ID: chosen });
  if (outcome.kind !== "done") return undefined;
  const { ID, TTL } = outcome.answer!;
  const session = chosen ? chosenSessionOf(store.root, BigInt(ID)) : sessionOf(BigInt(ID));
  const model = world.lease(`the lease ${ID} of ${site.name}`, session);
  model.confirm(sentAtMs, Number(TTL) * 1_000);
  return { ID, model };
}

/** Revokes a lease. Returns whether it is known to have ended. */
export async function revoke(
  world: World,
  store: EtcdStore,
  site: Site,
  { ID, model }: Granted,
): Promise<boolean> {
  model.revoking(world.nowMs());
  const { kind } = await store.call(site, "Lease/LeaseRevoke", { ID }, { expected: noLease });
  if (kind === "done") model.revoked(world.nowMs());
  return kind === "done";
}

/** Renews a lease every third of its TTL on one stream, as etcd's clients do. */
async function keepAlive(world: World, store: EtcdStore, site: Site): Promise<void> {
  const seconds = oneOf(world.random, [2, 3, 6]);
  const lease = (await grant(world, store, site, seconds))!;
  const renewer = new Renewer(world, store, site);
  const tick = (): void => {
    void renewer.renew(lease);
    world.scene.clock.after((seconds * 1_000) / 3, tick);
  };
  tick();
  world.audits.push(() => {
    if (lease.model.hasExpired && !site.mayFail) world.report("session ends", lease.model.name);
  });
}

/** Renews a lease for the first time at about the moment at which the leader ends it. */
async function renewLate(world: World, store: EtcdStore, site: Site): Promise<void> {
  const lease = await grant(world, store, site, 2);
  if (lease === undefined) return;
  await world.sleep(between(world.random, 1_800, 3_200));
  const ttl = await new Renewer(world, store, oneOf(world.random, world.sites)).renewOnce(lease);
  if (ttl !== undefined) world.counter.count(ttl > 0 ? "late renewals" : "renewals too late");
}

/** Revokes a lease, and renews it at once at another site. */
async function renewRevoked(world: World, store: EtcdStore, site: Site): Promise<void> {
  const lease = await grant(world, store, site, oneOf(world.random, [5, 60]));
  if (lease === undefined || !(await revoke(world, store, site, lease))) return;
  const ttl = await new Renewer(world, store, oneOf(world.random, world.sites)).renewOnce(lease);
  if (ttl !== undefined) world.counter.count("renewals after revocation");
  await world.doze(4 * world.paceMs);
}

/** A stream of renewals at a site. It opens again after it has ended. */
class Renewer {
  readonly #world: World;
  readonly #store: EtcdStore;
  readonly #site: Site;
  #stream: { readonly node: unknown; send(request: object): void; close(): void } | undefined;
  /** What settles each renewal that has no answer yet, oldest first. */
  #waiting: ((answer: Answer | Error) => void)[] = [];

  constructor(world: World, store: EtcdStore, site: Site) {
    this.#world = world;
    this.#store = store;
    this.#site = site;
  }

  /** Returns the TTL in the answer, or undefined if there is none. */
  async renew({ ID, model }: Granted): Promise<number | undefined> {
    if (this.#store.doorAt(this.#site.node) === undefined) return undefined;
    const sentAtMs = this.#world.nowMs();
    const outcome = await this.#site.call({ what: "etcd renewal", run: () => this.#exchange(ID) });
    if (outcome.kind !== "done") return undefined;
    const ttl = Number(outcome.answer.TTL);
    this.#world.tell(`${model.name} has the TTL ${ttl}`);
    if (ttl > 0) model.confirm(sentAtMs, ttl * 1_000);
    return ttl;
  }

  /** Like `renew`, and closes the stream. */
  async renewOnce(lease: Granted): Promise<number | undefined> {
    const ttl = await this.renew(lease);
    this.#site.enter(() => this.#stream?.close());
    return ttl;
  }

  async #exchange(ID: string): Promise<Answer> {
    if (this.#stream?.node !== this.#site.node) this.#open();
    const answer = await new Promise<Answer | Error>((settle) => {
      this.#waiting.push(settle);
      this.#stream!.send({ ID });
    });
    if (!(answer instanceof Error)) return answer;
    // A move ends the streams of a store's clients, which open them again.
    if (!answer.message.includes("the store has moved")) throw answer;
    await this.#world.sleep(50);
    return await this.#exchange(ID);
  }

  #open(): void {
    const etcd = this.#store.connect(this.#site)!;
    const waiting: ((answer: Answer | Error) => void)[] = (this.#waiting = []);
    const onEnd = (error = new Error("the stream of renewals has ended")): void => {
      queueMicrotask(() => {
        if (this.#waiting === waiting) this.#stream = undefined;
        for (const settle of waiting.splice(0)) settle(error);
      });
    };
    const send = etcd.stream("Lease/LeaseKeepAlive", (answer) => waiting.shift()?.(answer), onEnd);
    this.#stream = { node: this.#site.node, send, close: () => etcd.close() };
  }
}
