import { until } from "../support/condition.ts";
import { Gateway } from "./gateway.ts";
import { etcdctl, LineProgram } from "./line-program.ts";
import type { StorePlatform } from "./store-platform.ts";

/** Saves a snapshot at a door, and starts a real etcd from it. */
export async function restoreEtcd({ scratch, sparePort }: StorePlatform, door: string) {
  const [address, peer] = [`127.0.0.1:${sparePort}`, `http://127.0.0.1:${sparePort + 1}`];
  const member = [`--data-dir=${scratch.path}/restored`, `--initial-advertise-peer-urls=${peer}`];
  const restore = ["restore", ...member, `--initial-cluster=default=${peer}`];
  for (const args of [["save"], ["status"], restore]) {
    const tool = etcdctl(door, "snapshot", ...args, `${scratch.path}/store.db`);
    if ((await tool.ended) !== 0) throw new Error(tool.output);
  }
  const urls = ["listen", "advertise"].map((it) => `--${it}-client-urls=http://${address}`);
  const etcd = new LineProgram("etcd", [...member, `--listen-peer-urls=${peer}`, ...urls]);
  await until("etcd serves", 60_000, () => new Gateway(address).list("/"));
  return Object.assign(etcd, { address });
}
