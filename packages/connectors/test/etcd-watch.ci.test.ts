import { execFileSync } from "node:child_process";

import { numberOf, type RequestOperation, type WatchResponse } from "@meridian/doors/etcd-protocol";
import { isInstalled, startEtcd } from "@meridian/doors/harness";
import { expect, onTestFinished, test } from "vitest";

import { EtcdConnection } from "../src/etcd/connection.ts";
import { EtcdKeys } from "../src/etcd/keys.ts";
import { EtcdWatch } from "../src/etcd/watch.ts";

/** Lets progress overtake each event, as under a burst, until the keys have been checked. */
function holdEvents(connection: EtcdConnection): void {
  const [watches, range] = [connection.watches.bind(connection), connection.range.bind(connection)];
  let held: (() => void)[] | undefined = [];
  connection.watches = () => {
    const stream = watches();
    const emit = stream.emit.bind(stream);
    stream.emit = (name: string, response?: WatchResponse) => {
      if (held === undefined || !response?.events?.length) return emit(name, response);
      return held.push(() => emit(name, response)) > 0;
    };
    return stream;
  };
  const release = (): void => {
    for (const deliver of held ?? []) deliver();
    held = undefined;
  };
  connection.range = (request) =>
    range(request).finally(() => request.count_only ?? setImmediate(release));
}

test("progress that overtakes a put or a deletion confirms nothing", async (context) => {
  const release = isInstalled("etcd", "--version") && execFileSync("etcd", ["--version"]);
  context.skip(!String(release).includes("3.4.23"), "needs etcd 3.4.23: Debian's etcd-server");
  const etcd = await startEtcd();
  onTestFinished(() => etcd.close());
  const [host = "", port] = etcd.address.split(":");
  const { range } = new EtcdKeys("/", "/app/");
  const [key, value] = [Buffer.from("/app/a"), Buffer.alloc(0)];
  const put = { request_put: { key, value } };
  for (const change of [put, put, { request_delete_range: { key, range_end: value } }]) {
    using connection = await EtcdConnection.open({ host, port: Number(port) }, key);
    const write = async (operation: RequestOperation) => {
      const { header } = await connection.txn({ compare: [], success: [operation], failure: [] });
      return numberOf(header.revision);
    };
    const before = (await write(change)) - 1;
    const last = await write({ request_put: { key: Buffer.from("/other"), value } });
    holdEvents(connection);
    const watch = new EtcdWatch(connection, [range], before, { onChanged() {}, onLost() {} });
    await watch.reach(last);
    expect(watch.take(last)).toHaveLength(1);
    watch.close();
  }
});
