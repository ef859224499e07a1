/** Replaces the CA and all certificates of a running cluster under load. */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { MixedLoad } from "../support/mixed-load.ts";
import { meridian } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

const region = "local";
const deadlineMs = 10_000;
const clients = 3;

test("a new authority costs no operation, and the old one counts no more", async () => {
  await using scratch = new Scratch("rotation");
  const [own, next] = ["own", "next"].map((name) => join(scratch.path, name));
  const certs = async (...args: readonly string[]): Promise<void> => {
    expect(await meridian(["certs", ...args])).toMatchObject({ code: 0 });
  };
  const read = (name: string, dir = own): Buffer => readFileSync(join(dir ?? "", name));
  const replace = (name: string, content: string | Buffer): void => {
    const path = join(own ?? "", name);
    writeFileSync(`${path}.part`, content);
    renameSync(`${path}.part`, path);
  };
  await certs("init", "--dir", own ?? "");
  await certs("init", "--dir", next ?? "");
  for (const name of ["local-1", "local-2", "local-3"]) {
    const node = ["--role", "node", "--region", region, "--host", "127.0.0.1"];
    await certs("issue", name, "--dir", own ?? "", ...node);
  }
  await certs("issue", "app", "--dir", own ?? "");
  const client = () => {
    return { authority: read("ca.pem"), certificate: read("app.pem"), key: read("app.key") };
  };
  const settings = (name: string): object => {
    const files = { authority: "ca.pem", certificate: `${name}.pem`, key: `${name}.key` };
    const paths = Object.entries(files).map(([key, file]) => [key, join(own ?? "", file)]);
    return { tls: Object.fromEntries(paths) as object };
  };
  await using cluster = await Cluster.start(scratch, 3, settings, { tls: client });
  const endpoints = cluster.nodes.map(({ address }) => address);
  await benchWith(own ?? "", endpoints);
  const load = await MixedLoad.start({
    root: `/regions/${region}`,
    connect: (onSession) => connect({ endpoints, region, onSession, deadlineMs, tls: client }),
    clients,
    paceMs: 100,
  });
  await using early = await connect({ endpoints, region, deadlineMs, tls: client });
  const former = client();
  const oldRoot = read("ca.pem");
  const newRoot = read("ca.pem", next);
  const both = Buffer.concat([newRoot, oldRoot]);
  /** Performs one step, then waits until all nodes have noticed it and the load has progressed. */
  const step = async (change: () => unknown): Promise<void> => {
    const renewals = (output: string): number => output.split("reloaded the certificates").length;
    const before = cluster.nodes.map(({ output }) => renewals(output));
    const { count } = load;
    await change();
    await until("all nodes have noticed it", 60_000, () => {
      const isNoticed = cluster.nodes.every(
        ({ output }, index) => renewals(output) > (before[index] ?? 0),
      );
      return (isNoticed && load.count > count + 100) || undefined;
    });
  };
  await step(() => replace("ca.pem", both));
  await step(async () => {
    replace("ca.key", read("ca.key", next));
    await certs("renew", "--dir", own ?? "");
  });
  await step(() => replace("ca.pem", newRoot));
  const late = connect({ endpoints, region, tls: { ...former, authority: newRoot } });
  await expect(late).rejects.toThrow(/"app" is signed by a CA/);
  expect(await load.stop()).toEqual({ failures: [], lostSessions: [], lost: [] });
  // Only a new connection shows which certificates a client has.
  await Promise.all(cluster.nodes.map((node) => node.stop("SIGKILL")));
  for (const node of cluster.nodes) node.start();
  await until("a client from before connects again", 60_000, () => {
    return early.get(`/regions/${region}/load-0/value`, { consistency: "strict" });
  });
});

/** Generates load with the `meridian` command, which presents a context's certificates. */
async function benchWith(own: string, endpoints: readonly string[]): Promise<void> {
  const environment = { MERIDIAN_CONTEXTS: join(own, "contexts.json") };
  const files = { authority: "ca.pem", certificate: "app.pem", key: "app.key" };
  const shown = Object.entries(files).flatMap(([name, file]) => [`--${name}`, join(own, file)]);
  const add = ["context", "add", "own", "--endpoints", endpoints.join(","), ...shown];
  for (const command of [add, ["bench", "run", "--seconds", "1", "--keys", "10"]]) {
    expect(await meridian(command, { environment })).toMatchObject({ code: 0 });
  }
}
