/** Who may connect to a store, on a platform with TLS. */
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { filesIn, tlsIn } from "../certificates/certificate-files.ts";
import { Cluster } from "../support/cluster.ts";
import { meridianOk } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { etcdctl } from "./line-program.ts";

test("a store admits the certificates that it names, or those of its own authority", async () => {
  await using scratch = new Scratch("store-certificates");
  const [shop, team, stores] = ["shop", "team", "stores"].map((name) =>
    join(scratch.path, name),
  ) as [string, string, string];
  for (const dir of [shop, team]) {
    const certs = (line: string) => meridianOk(["certs", ...line.split(" "), "--dir", dir]);
    await certs("init --platform shop");
    await certs("issue local-1 --role node --region local --host 127.0.0.1");
    await certs("issue ann --role admin");
    await certs("issue web");
  }
  mkdirSync(stores);
  const { authority, certificate, key } = filesIn(team, "local-1");
  for (const [name, file] of Object.entries({
    "own.ca.pem": authority,
    "own.pem": certificate,
    "own.key": key,
  }))
    copyFileSync(file, join(stores, name));
  const port = await claimPorts("servers");
  const doors = { ports: `${port}-${port + 1}`, certificates: stores };
  const settings = { tls: filesIn(shop, "local-1"), doors };
  await using cluster = await Cluster.start(scratch, 1, settings, { tls: tlsIn(shop, "ann") });
  const environment = { MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json") };
  const run = (line: string) => meridianOk(line.split(" "), { environment });
  const flags = Object.entries(filesIn(shop, "ann")).map(([flag, path]) => `--${flag} ${path}`);
  await run(
    `context add ann --endpoints ${cluster.nodes[0]?.address} --region local ${flags.join(" ")}`,
  );
  await run("store create named --protocol etcd --allow web");
  await run("store create own --protocol etcd --own-tls");

  const mayWrite = async (at: number, server: string, dir: string, name: string) => {
    const files = filesIn(dir, name);
    const tls = [`--cacert=${server}/ca.pem`, `--cert=${files.certificate}`, `--key=${files.key}`];
    return (await etcdctl(`127.0.0.1:${at}`, ...tls, "put", "/key", name).ended) === 0;
  };
  const tries = [
    mayWrite(port, shop, shop, "web"),
    mayWrite(port, shop, shop, "ann"),
    mayWrite(port, shop, team, "web"),
    mayWrite(port + 1, team, team, "web"),
    mayWrite(port + 1, team, shop, "web"),
  ];
  expect(await Promise.all(tries)).toEqual([true, false, false, true, false]);
  expect(await run("get /stores/named/key")).toMatch(/^web/);
}, 180_000);
