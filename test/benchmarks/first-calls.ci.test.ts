/**
 * Counts the function calls, those of libraries too, that the first call of each method takes on a
 * real node. No step of the event loop can be longer than the whole call.
 */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { frameOf, methodRules, openChannel } from "@meridian/transport";
import * as wire from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";

import { loadMethods } from "@meridian/doors/parsers";
import { reflectionPaths } from "@meridian/transport/parsers";
import { adminSamples } from "../system/admin-api/samples.ts";
import { Cluster, type Server } from "../system/support/cluster.ts";
import { until } from "../system/support/condition.ts";
import { claimPorts, Scratch } from "../system/support/scratch.ts";
import { loaders } from "./counts/child.ts";

/** About twice what the first store takes, which compiles the protocol of etcd. */
const callsMax = 250_000;

test("no first call holds the event loop for long", async () => {
  await using scratch = new Scratch("first-calls");
  const port = await claimPorts("platform");
  const settings = {
    doors: { ports: `${port + 1}-${port + 9}` },
    metrics: { listen: `127.0.0.1:${port}` },
  };
  const file = join(scratch.path, "calls");
  await using cluster = await Cluster.start(scratch, 1, settings, {
    launcher: ["sh", "-c", `exec "$0" ${loaders.join(" ")} "$@"`],
    programOf: () => `${import.meta.dirname}/metered-server.ts`,
    environmentOf: () => ({ CALLS_FILE: file }),
  });
  const node = cluster.nodes[0] as Server;
  await (await cluster.client()).close();
  const channel = openChannel(node.address);
  onTestFinished(() => channel.close());

  const counts = new Map<string, number>();
  const takeCalls = (): Promise<number> => {
    writeFileSync(file, "");
    process.kill(node.pid as number, "SIGWINCH");
    return until("the node has counted", 30_000, () => {
      return Number(readFileSync(file, "utf8")) || undefined;
    });
  };
  const count = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    const result = await work();
    counts.set(name, await takeCalls());
    return result;
  };

  await takeCalls();
  const store = { name: "jobs", protocol: "etcd" };
  const created = await count("a store", () => {
    return channel.admin("createStore", { store }, { deadlineMs: 60_000 });
  });
  const door = `127.0.0.1:${(created as wire.IStore).port}`;
  for (const page of [`${settings.metrics.listen}/readyz`, `${settings.metrics.listen}/metrics`])
    await count(page, async () => (await fetch(`http://${page}`)).text());
  await count("the door's metrics", async () => (await fetch(`http://${door}/metrics`)).text());
  for (const { path } of loadMethods().values())
    await count(`door ${path}`, () => call(door, path, Buffer.of()));
  for (const [path, request] of nativeCalls(node.address))
    await count(path, () => call(node.address, path, request));

  const longest = [...counts].sort(([, a], [, b]) => b - a);
  console.log(longest.slice(0, 8));
  expect(counts.size).toBeGreaterThan(100);
  expect(longest.filter(([, calls]) => calls > callsMax)).toEqual([]);
}, 600_000);

/** A request for each method of the native port. Those of `Admin` load most, so they are valid. */
function nativeCalls(address: string): readonly (readonly [string, Uint8Array])[] {
  const samples: Readonly<Record<string, object>> = adminSamples("/sample", "local", address);
  const own = Object.keys(methodRules).flatMap((service) => {
    const methods: unknown = Reflect.get(wire, service);
    return Object.entries<wire.Method<never, unknown>>(methods as never).map(([name, method]) => {
      const sample = service === "AdminService" ? samples[name] : {};
      return [method.path, method.request.encode((sample ?? {}) as never)] as const;
    });
  });
  const symbol = Buffer.from("\x22\x11meridian.v1.Admin");
  return [...reflectionPaths.map((path) => [path, symbol] as const), ...own];
}

/** Sends one request, and waits for the first message or the end, but not for what never comes. */
async function call(address: string, path: string, request: Uint8Array): Promise<void> {
  const session = connect(`http://${address}`);
  const head = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
  const stream = session.request({ ...head, ":path": path, "grpc-timeout": "2S" });
  stream.on("data", () => stream.close()).end(frameOf(request));
  // A call that is reset has been served too.
  await once(stream, "close").catch(() => undefined);
  session.destroy();
}
