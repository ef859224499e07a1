/** A revoked certificate is rejected on every port of every kind of node. */
import { join } from "node:path";

import { grantAccess, reinstateCertificate, revokeCertificate } from "@meridian/admin";
import { connect } from "@meridian/client";
import { createAuthority, issueCertificate } from "@meridian/security";
import { CertificateDirectory } from "@meridian/security/certificate-directory";
import { openChannel, type Tls } from "@meridian/transport";
import { verbs } from "@meridian/tree";
import { expect, test } from "vitest";

import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { tlsIn } from "./certificate-files.ts";
import { hold } from "./held-connection.ts";

const region = "eu";
const target = "meridian://shop/eu/admin/gone";

test("every port drops a revoked admin within 5 s, and cut-off nodes keep it out", async () => {
  await using scratch = new Scratch("deny-list");
  const { voter, witness, regional, edge, etcd, zookeeper, metrics } = await startNodes(scratch);
  const addresses = [voter, witness, regional, edge].map(({ address }) => address);
  const [gone, ann] = [tlsIn(scratch.path, "gone"), tlsIn(scratch.path, "ann")];
  const untilAnswer = (address: string, tls: Tls, answer: RegExp) =>
    until(`${address} answers ${answer}`, 60_000, async () => {
      return answer.test(await answerAt(address, tls)) || undefined;
    });
  for (const address of addresses) await untilAnswer(address, gone, /^$/);
  await using client = await connect({ endpoints: [regional.address], region, tls: ann });
  const patiently = { deadlineMs: 60_000 };
  await until("the global tier takes a write", 60_000, () => client.set("/global", ""));
  await client.create("/global/up", "", patiently);
  await until("the edge follows", 60_000, async () => {
    await using reader = await connect({ endpoints: [edge.address], region, tls: ann });
    return (await reader.exists("/global/up", { consistency: "eventual" })).exists || undefined;
  });
  const held = await Promise.all([
    ...[...addresses, etcd].map((address) => hold(address, gone, "h2")),
    ...[zookeeper, metrics].map((address) => hold(address, gone)),
  ]);
  using kept = await hold(etcd, ann, "h2");
  expect(held.filter(({ isOpen }) => !isOpen)).toEqual([]);

  await revokeCertificate(client, { target, atMs: Date.now() }, patiently);
  await until("all connections have ended", 5_000, () => {
    return held.every(({ isOpen }) => !isOpen) || undefined;
  });
  expect(kept.isOpen).toBe(true);
  for (const address of addresses) expect(await answerAt(address, gone)).toMatch(/is revoked/);

  // Without the global voter, the others use their last deny list, even after a crash.
  await Promise.all([voter, witness, regional].map((node) => node.stop("SIGKILL")));
  for (const node of [witness, regional]) node.start();
  for (const { address } of [witness, regional, edge]) {
    await untilAnswer(address, ann, address === witness.address ? /has not loaded/ : /^$/);
    expect(await answerAt(address, gone)).toMatch(/is revoked/);
  }
  expect(await answerAt(witness.address, tlsIn(scratch.path, "voter"))).toBe("");

  // An edge that cannot reach its region has no list, and passes no change on to the global tier.
  await Promise.all([regional, edge].map((node) => node.stop("SIGKILL")));
  for (const node of [voter, edge]) node.start();
  await untilAnswer(edge.address, gone, /has not loaded/);
  const channel = openChannel(edge.address, { tls: gone });
  const put = channel.admin(
    "putZone",
    { zone: { prefix: "/z", consistency: "strict" } },
    patiently,
  );
  await expect(put.finally(() => channel.close())).rejects.toThrow("has not loaded");
  regional.start();
  await untilAnswer(edge.address, gone, /is revoked/);

  // An admin that no rule names is no longer an operator, even on a witness, which has no tree.
  const rule = { prefix: "/", verbs };
  await until("the global tier is back", 60_000, () =>
    grantAccess(client, { identity: "meridian://shop/eu/admin/ann", rule }),
  );
  await reinstateCertificate(client, target, patiently);
  for (const address of addresses) {
    await untilAnswer(address, gone, /no access rule permits/);
    expect(await answerAt(address, ann)).toBe("");
  }
});

/** Starts a node of each kind. `scratch` holds the certificates and stops the nodes. */
async function startNodes(scratch: Scratch) {
  const port = await claimPorts("servers");
  const at = (offset: number): string => `127.0.0.1:${port + offset}`;
  const voter = { node: "voter", region, role: "global-voter", group: "primary", address: at(0) };
  const witness = { node: "witness", region, role: "witness", group: "witness", address: at(1) };
  const regional = { node: "regional", region, role: "regional-voter", address: at(2) };
  const edge = { node: "edge", region, role: "edge", address: at(3) };
  const [etcd, zookeeper, metrics] = [at(4), at(5), at(6)];
  const certificates = await issueAll(scratch.path);
  const global = [voter, witness];
  const start = ({ address, ...own }: typeof edge, more: object): Server => {
    const seeds = { global, regions: { [region]: [regional] }, edges: [edge] };
    const data = own.role === "edge" ? undefined : join(scratch.path, own.node);
    const tls = certificates.filesOf(own.node);
    const config = JSON.stringify({ ...own, listen: address, data, tls, ...seeds, ...more });
    const server = new Server(scratch, { name: own.node, address }, config);
    server.start();
    return server;
  };
  const listeners = {
    doors: { etcd: { listen: etcd }, zookeeper: { listen: zookeeper } },
    metrics: { listen: metrics, certificates: "required" },
  };
  return {
    voter: start(voter, { cluster: global }),
    witness: start(witness, { cluster: global }),
    regional: start(regional, { cluster: [regional], ...listeners }),
    edge: start(edge, {}),
    etcd,
    zookeeper,
    metrics,
  };
}

async function issueAll(path: string): Promise<CertificateDirectory> {
  const directory = new CertificateDirectory(path);
  const validity = { from: new Date(), days: 1 };
  const authority = await createAuthority("shop", validity);
  directory.storeAuthority(authority);
  for (const name of ["voter", "witness", "regional", "edge", "ann", "gone"]) {
    const role = name === "ann" || name === "gone" ? "admin" : "node";
    const identity = { platform: "shop", region, role, name } as const;
    const subject = { identity, hosts: ["127.0.0.1"] };
    directory.store(name, await issueCertificate(authority, subject, validity));
  }
  return directory;
}

/** Requests a node's audit records on a new connection. Returns the error, or "" on success. */
async function answerAt(address: string, tls: Tls): Promise<string> {
  const channel = openChannel(address, { tls });
  try {
    await channel.audit({ limit: 1 }, { deadlineMs: 10_000 });
    return "";
  } catch (error) {
    return String(error);
  } finally {
    channel.close();
  }
}
