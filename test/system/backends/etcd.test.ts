/** Tests the etcd connector against each installed release. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { connect, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { systemAt } from "@meridian/connectors";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";

import { Proxies } from "../support/proxy.ts";
import { Scratch } from "../support/scratch.ts";
import { base64, callEtcd, etcdReleases, startEtcd, startEtcdCluster } from "./real-etcd.ts";
import { claimed, Follower, note, put as putOf, snapshotAt } from "./sources.ts";

function put(address: string, key: string, value: string): Promise<object> {
  return callEtcd(address, "kv/put", { key: base64(key), value: base64(value) });
}

describe.for(etcdReleases)("$name", ({ program, isThere, remedy }) => {
  beforeEach((context) => context.skip(!isThere, `needs it: ${remedy}`));

  test("an idle source is proven current", async () => {
    await using scratch = new Scratch("etcd-quiet");
    const address = await startEtcd(scratch, { program });
    await put(address, "/app/a", "1");
    await using follower = new Follower(`etcd://${address}/app/`);
    await follower.next("current");
    await put(address, "/app/b", "2");
    expect(await follower.next("changes")).toMatchObject({ nodes: [{ path: "/copy/app/b" }] });
    await follower.next("current");
  });

  test("a member without a quorum ends its watch, and the next server is taken", async () => {
    await using scratch = new Scratch("etcd-quorum");
    const settings = { "election-timeout": "500" };
    const [lonely, lost] = await startEtcdCluster(scratch, 2, { program, settings });
    const healthy = await startEtcd(scratch, { program });
    await put(healthy, "/app/a", "1");
    await using follower = new Follower(`etcd://${lonely?.address}/app/`);
    await follower.next("current");
    lost?.process.kill("SIGKILL");
    await expect(follower.next()).rejects.toThrow(/no leader|request timed out/);
    const both = `etcd://${lonely?.address},${healthy}/app/`;
    expect((await snapshotAt(both)).nodes).toMatchObject([{ path: "/copy/app/a" }]);
  });

  test("keys beyond the size of one response arrive", async () => {
    await using scratch = new Scratch("etcd-large");
    const address = await startEtcd(scratch, { program });
    const paths = Array.from({ length: 70 }, (_, at) => `/app/${at}`);
    for (const path of paths) await put(address, path, "x".repeat(1_000_000));
    expect((await snapshotAt(`etcd://${address}/app/`)).nodes).toHaveLength(70);
  });
});

const connectTo = (server: string) => {
  return claimed(systemAt(`etcd://${server}/app/`, "/", () => Promise.resolve({})));
};

/** Whether etcd can still be read at a revision. */
function isKept(address: string, revision: number): Promise<boolean> {
  return callEtcd(address, "kv/range", { key: base64("/app/a"), revision }).then(
    () => true,
    (error: Error) => !error.message.includes("compacted") && Promise.reject(error),
  );
}

/**
 * Starts a proxy that drops the progress requests of the first stream that sends one. etcd 3.5.12
 * ignores them like that after one has come too early.
 */
async function deferringProgress(address: string): Promise<string> {
  const etcd = connect(`http://${address}`).on("error", () => undefined);
  const progress = "00000000021a00";
  let deaf: object | undefined;
  const proxy = createServer().on("stream", (stream, headers) => {
    const call = etcd.request(headers).on("error", () => stream.destroy());
    let trailers = {};
    stream.on("data", (bytes: Buffer) => {
      const isProgress = bytes.toString("hex").includes(progress);
      if (isProgress) deaf ??= stream;
      const hex = bytes.toString("hex");
      call.write(Buffer.from(stream === deaf ? hex.replaceAll(progress, "") : hex, "hex"));
    });
    stream.on("end", () => call.end()).on("close", () => call.close());
    stream.on("error", () => call.close()).on("wantTrailers", () => stream.sendTrailers(trailers));
    call.on("trailers", (sent) => (trailers = sent));
    call.on("response", (sent) => {
      if (!stream.destroyed) stream.respond(sent, { waitForTrailers: true });
      call.pipe(stream);
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    proxy.close();
    etcd.destroy();
  });
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

describe.for(etcdReleases)("the history of $name", ({ program, isThere, remedy }) => {
  beforeEach((context) => context.skip(!isThere, `needs it: ${remedy}`));

  test("is replayed up to the claim, and compacted as a door's client asks", async () => {
    await using scratch = new Scratch("etcd-history");
    const address = await startEtcd(scratch, { program });
    // etcd sends a watch that is behind 1,000 revisions at a time.
    const values = Array.from({ length: 1_100 }, (_, at) => `${at}`);
    for (let at = 0; at < values.length; at += 50) {
      await Promise.all(values.slice(at, at + 50).map((value) => put(address, "/app/a", value)));
    }
    using link = await connectTo(address);
    await put(address, "/app/a", "after the claim");
    const revisions: number[] = [];
    for (let page = await link.replay?.(1); page?.length;) {
      revisions.push(...page.map(({ revision }) => revision));
      page = await link.replay?.(revisions.at(-1) ?? 0);
    }
    expect(revisions).toEqual(values.map((_, at) => at + 2));

    await link.sync(note);
    const written = new Map<number, number>();
    for (const index of [10, 20, 30, 40]) {
      const writes = [putOf("/app/a", `${index}`)];
      written.set(index, link.position);
      await link.commit({ writes }, { ...note, index, revision: link.position });
      await link.compact?.(index - 15);
    }
    // The client has compacted up to index 25.
    expect(await isKept(address, written.get(10) ?? 0)).toBe(false);
    expect(await isKept(address, written.get(20) ?? 0)).toBe(true);
    expect(await link.replay?.(1)).toBeUndefined();
  });

  test("is proven complete although progress requests are ignored", async () => {
    await using scratch = new Scratch("etcd-deferred");
    const address = await startEtcd(scratch, { program });
    const proxy = await deferringProgress(address);
    await using follower = new Follower(`etcd://${proxy}/app/`);
    await follower.next("whole");
    await put(address, "/other", "1");
    await follower.next("current");
    await put(address, "/app/a", "1");
    expect(await follower.next("changes")).toMatchObject({ nodes: [{ path: "/copy/app/a" }] });
  });
});

test("the writes of all leaders together leave a bounded history", async (context) => {
  context.skip(!etcdReleases[0]?.isThere, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("etcd-bounded");
  const address = await startEtcd(scratch);
  const writes = [putOf("/app/a", Buffer.alloc(1 << 20))];
  const revisions: number[] = [];
  for (let leader = 0; leader < 3; leader += 1) {
    using link = await connectTo(address);
    for (let count = 0; count < 90; count += 1) {
      await link.commit({ writes }, { ...note, revision: link.position });
      await link.compact?.(0);
      revisions.push(link.position);
    }
  }
  expect(await isKept(address, revisions.at(-257) ?? 0)).toBe(false);
  expect(await isKept(address, revisions.at(-128) ?? 0)).toBe(true);
});

test("a proxy in the environment is not used", async (context) => {
  context.skip(!etcdReleases[0]?.isThere, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("etcd-proxy");
  const address = await startEtcd(scratch);
  await put(address, "/app/a", "1");
  await using proxies = await Proxies.before([address]);
  proxies.dark = true;
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of ["no_proxy", "no_grpc_proxy", "grpc_proxy", "https_proxy"]) {
    vi.stubEnv(name, undefined);
  }
  vi.stubEnv("http_proxy", `http://${proxies.addressOf(address)}`);
  expect((await snapshotAt(`etcd://${address}/app/`)).nodes).toHaveLength(1);
});

describe.for(etcdReleases)("$name with credentials", ({ program, isThere, remedy }) => {
  beforeEach((context) => context.skip(!isThere, `needs it: ${remedy}`));

  test("an expired token is renewed, and a missing permission is named", async () => {
    await using scratch = new Scratch("etcd-auth");
    const settings = { "auth-token-ttl": "2", "bcrypt-cost": "4" };
    const address = await startEtcd(scratch, { program, settings });
    const grant = (name: string, key: string, range_end: string) => {
      const perm = { permType: "READWRITE", key: base64(key), range_end: base64(range_end) };
      return callEtcd(address, "auth/role/grant", { name, perm });
    };
    for (const name of ["root", "app", "narrow"]) {
      await callEtcd(address, "auth/user/add", { name, password: "secret" });
      await callEtcd(address, "auth/role/add", { name });
      await callEtcd(address, "auth/user/grant", { user: name, role: name });
      await grant(name, "/app/", "/app0");
    }
    await grant("app", "meridian/backend/app/", "");
    await callEtcd(address, "auth/enable", {});
    const connectAs = (user: string) => {
      const options = () => Promise.resolve({ auth: `${user}:secret` });
      return claimed(systemAt(`etcd://${address}/app/`, "/", options));
    };
    await expect(connectAs("narrow")).rejects.toThrow("writing key meridian/backend/app/");

    using connection = await connectAs("app");
    await using follower = new Follower(`etcd://${address}/app/`, { auth: "app:secret" });
    await follower.next("whole");
    await sleep(4_000);
    await follower.next("current");
    const write = putOf("/app/a", "1", { owner: { timeoutMs: 10_000 } });
    expect(await connection.commit({ writes: [write] }, note)).toBeDefined();
    await connection.renew();
    expect(await follower.next("changes")).toMatchObject({ nodes: [{ path: "/copy/app/a" }] });
  });

  test("an intermediate authority is trusted alone, and a wrong one is named", async () => {
    await using scratch = new Scratch("etcd-tls");
    const file = (name: string): string => join(scratch.path, name);
    const issue = (name: string, extension: string, by?: string): void => {
      const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
      const files = ["-keyout", file(`${name}.key`), "-out", file(`${name}.pem`)];
      const signer =
        by === undefined ? [] : ["-CA", file(`${by}.pem`), "-CAkey", file(`${by}.key`)];
      const what = ["-subj", `/CN=${name}`, "-addext", extension];
      execFileSync("openssl", ["req", "-x509", ...key, ...files, ...signer, ...what], {
        stdio: "ignore",
      });
    };
    issue("root", "keyUsage=keyCertSign");
    issue("other", "keyUsage=keyCertSign");
    issue("middle", "keyUsage=keyCertSign", "root");
    issue("etcd", "subjectAltName=IP:127.0.0.1", "middle");
    appendFileSync(file("etcd.pem"), readFileSync(file("middle.pem")));
    const settings = { "cert-file": file("etcd.pem"), "key-file": file("etcd.key") };
    const source = `etcd://${await startEtcd(scratch, { program, settings })}`;
    expect((await snapshotAt(source, { cacert: file("middle.pem") })).nodes).toEqual([]);
    await expect(snapshotAt(source, { cacert: file("other.pem") })).rejects.toThrow(
      "TLS handshake failed: unable to get local issuer certificate",
    );
  });
});
