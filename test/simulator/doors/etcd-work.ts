import { keyOf, pathOf } from "@meridian/doors/etcd-protocol";
import { every } from "@meridian/serving";
import { must } from "../platform/failure.ts";
import { type Client, timeoutMs, type Work } from "./client.ts";
import { roots } from "./door-node.ts";
import { type Answer, EtcdClient, type Pair } from "./etcd-client.ts";
import type { Shown } from "./ledger.ts";

const register = Buffer.from("register");

/** Puts, reads, swaps and deletes keys, and holds a lease and a watch. */
export const etcdWork: Work = async (client) => {
  const { ledger, random } = client.setting;
  const etcd = new EtcdClient(client.node.openEtcd(), random() < 0.5);
  const [checkWatch, checkLease] = [watch(client, etcd), await holdLease(client, etcd)];
  client.repeat("etcd register", async (value) => {
    const judge = ledger.begin(pathAt(register));
    if (random() < 0.3)
      return judge(shownBy((await etcd.call("KV/Range", { key: register })).kvs[0]));
    const put = { key: register, value: Buffer.from(value), prev_kv: true };
    const before = shownBy((await etcd.call("KV/Put", put)).prev_kv);
    judge(before);
    judge({ value, count: before.count + 1 });
  });
  swap(client, etcd);
  churn(client, etcd);
  return async () => (checkWatch(), await checkLease());
};

/** Counts by compare-and-swap. Each tier has its own key, so that far clients win too. */
function swap(client: Client, etcd: EtcdClient): void {
  const { ledger, counter } = client.setting;
  const key = Buffer.from(`counter-${client.node.member.place.tier}`);
  let version = 0;
  client.repeat("etcd swap", async (value) => {
    const judge = ledger.begin(pathAt(key));
    const { succeeded, responses } = await etcd.call("KV/Txn", {
      compare: [{ key, version }],
      success: [{ request_put: { key, value: Buffer.from(value) } }, { request_range: { key } }],
      failure: [{ request_range: { key } }],
    });
    const now = shownBy(responses.at(-1)?.response_range.kvs[0]);
    const isRight = succeeded
      ? now.count === version + 1 && now.value === value
      : now.count > version;
    must(isRight, () => `a swap at ${version} gave ${succeeded}, and ${JSON.stringify(now)}`);
    judge(now);
    if (!succeeded) ledger.refused(value);
    counter.count(succeeded ? "swaps won" : "swaps lost");
    version = now.count;
  });
}

/** Grants a lease, attaches a key, deletes the key and revokes the lease. */
function churn(client: Client, etcd: EtcdClient): void {
  let leases = 0;
  const base = Math.floor(client.setting.random() * 2 ** 40);
  client.repeat("etcd lease", async (name) => {
    const chosen = client.setting.random() < 0.5 ? base + (leases += 1) : 0;
    const [key, value] = [Buffer.from(name), Buffer.from(`${name} leased`)];
    const { ID } = await etcd.call("Lease/LeaseGrant", { TTL: 60, ID: chosen });
    await etcd.call("KV/Put", { key, value, lease: ID });
    const { deleted, prev_kvs } = await etcd.call("KV/DeleteRange", { key, prev_kv: true });
    const before = shownBy(prev_kvs[0]);
    must(deleted === "1" && before.count === 1 && before.value === String(value), () => {
      return `the deletion of ${name} found ${deleted} keys: ${JSON.stringify(before)}`;
    });
    await etcd.call("Lease/LeaseRevoke", { ID });
  });
}

async function holdLease(client: Client, etcd: EtcdClient): Promise<() => Promise<void>> {
  const { ID } = await etcd.call("Lease/LeaseGrant", { TTL: timeoutMs / 1_000 });
  let send: ((request: object) => void) | undefined;
  const onEnd = (error?: Error): void => ((send = undefined), client.failed("a renewal", error));
  every(client.node.member.clock, 700, () => {
    send ??= etcd.stream("Lease/LeaseKeepAlive", () => undefined, onEnd);
    send({ ID });
  });
  return async () => {
    const { TTL } = await etcd.call("Lease/LeaseTimeToLive", { ID });
    must(Number(TTL) > 0 || client.mayFail, () => `${client.name} has lost its lease`);
  };
}

function watch(client: Client, etcd: EtcdClient): () => void {
  const seen: string[] = [];
  let isOpen = true;
  const onAnswer = ({ events }: Answer) =>
    void seen.push(...events.map(({ kv }) => String(kv.value)));
  const onEnd = (error?: Error): void => ((isOpen = false), client.failed("a watch", error));
  etcd.stream(
    "Watch/Watch",
    onAnswer,
    onEnd,
  )({ create_request: { key: register, start_revision: 1 } });
  return () => {
    const all = client.setting.ledger.valuesOf(pathAt(register));
    const due = isOpen ? all : all.slice(0, seen.length);
    must(seen.join() === due.join(), () => `${client.name} saw ${seen.join()} of ${due.join()}`);
    client.setting.counter.count("etcd events", seen.length);
  };
}

function pathAt(key: Buffer): string {
  return pathOf(roots.etcd, keyOf(key));
}

function shownBy(pair: Pair | null | undefined): Shown {
  return { value: String(pair?.value ?? ""), count: Number(pair?.version ?? 0) };
}
