import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { createAuthority, issueCertificate } from "@meridian/security";
import { CertificateDirectory } from "@meridian/security/certificate-directory";
import type { IdentityRole, Tls } from "@meridian/transport";

import { tlsIn } from "../certificates/certificate-files.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, type Scratch } from "../support/scratch.ts";

/** The region `b` has every role but the witness. */
const planned = [
  { node: "a-global-1", region: "a", role: "global-voter", group: "primary" },
  { node: "b-global-1", region: "b", role: "global-voter", group: "secondary" },
  { node: "c-witness-1", region: "c", role: "witness", group: "witness" },
  { node: "a-1", region: "a", role: "regional-voter" },
  { node: "b-1", region: "b", role: "regional-voter" },
  { node: "b-observer", region: "b", role: "regional-observer" },
  { node: "b-edge", region: "b", role: "edge" },
] as const;

/** The name of a node of the platform. */
export type NodeName = (typeof planned)[number]["node"];

/** A small platform with certificates and issued tokens. Each region is one process. */
export interface EveryRole extends AsyncDisposable {
  readonly nodes: readonly {
    readonly node: NodeName;
    readonly region: string;
    readonly address: string;
  }[];
  /** An address that the platform holds, and at which nothing listens. */
  readonly closedAddress: string;
  /** The directory of the certificates: one for each node, `ann` (admin) and `web` (client). */
  readonly certificates: string;
  addressOf(node: NodeName): string;
  tlsOf(name: string): Tls;
  /** Freezes the processes of all other regions, or of none. */
  leaveOnly(region: string | undefined): void;
  /** Freezes the process of one region. */
  freeze(region: string): void;
}

/** Starts the platform. It does not wait for the nodes. With `hasDoors`, `a-1` serves stores. */
export async function startEveryRole(scratch: Scratch, hasDoors = false): Promise<EveryRole> {
  const port = await claimPorts("platform");
  const nodes = planned.map((it, at) => ({ ...it, address: `127.0.0.1:${port + at}` }));
  const certificates = join(scratch.path, "certificates");
  const directory = await issueCertificates(certificates);
  const issuingKey = join(scratch.path, "issuing.key");
  writeFileSync(issuingKey, "k".repeat(64));
  const global = nodes.filter((it) => "group" in it);
  const membersOf = (region: string) =>
    nodes.filter((it) => it.region === region && it.role.startsWith("regional"));
  const known = {
    global,
    regions: { b: membersOf("b"), a: membersOf("a") },
    edges: nodes.filter(({ role }) => role === "edge"),
  };
  const configOf = ({ address, ...own }: (typeof nodes)[number]): string => {
    const cluster = "group" in own ? global : membersOf(own.region);
    const ofMembers = own.role !== "edge" && {
      cluster,
      data: join(scratch.path, own.node),
      limits: { reserveBytes: 0 },
      ...(hasDoors && own.node === "a-1" && { doors: { ports: `${port + 20}-${port + 29}` } }),
    };
    const security = { tls: directory.filesOf(own.node), tokens: { issuingKey } };
    const file = join(scratch.path, `${own.node}.yaml`);
    writeFileSync(
      file,
      JSON.stringify({ ...own, listen: address, ...known, ...ofMembers, ...security }),
    );
    return file;
  };
  const processes = ["a", "b", "c"].map((region) => {
    const flags = nodes.flatMap((it) => (it.region === region ? ["--config", configOf(it)] : []));
    return { region, command: new RunningCommand(["server", ...flags], {}) };
  });
  const leaveOnly = (kept: string | undefined): void => {
    for (const { region, command } of processes) {
      command.signal(kept === undefined || kept === region ? "SIGCONT" : "SIGSTOP");
    }
  };
  return {
    nodes,
    certificates,
    closedAddress: `127.0.0.1:${port + nodes.length}`,
    addressOf: (name) => nodes.find(({ node }) => node === name)?.address ?? "",
    tlsOf: (name) => tlsIn(certificates, name),
    leaveOnly,
    freeze: (name) => processes.find(({ region }) => region === name)?.command.signal("SIGSTOP"),
    async [Symbol.asyncDispose]() {
      leaveOnly(undefined);
      await Promise.all(processes.map(({ command }) => command[Symbol.asyncDispose]()));
    },
  };
}

async function issueCertificates(path: string): Promise<CertificateDirectory> {
  const directory = new CertificateDirectory(path);
  const validity = { from: new Date(), days: 2 };
  directory.storeAuthority(await createAuthority("shop", validity));
  const holders: readonly { name: string; region: string; role: IdentityRole }[] = [
    ...planned.map(({ node, region }) => ({ name: node, region, role: "node" as const })),
    { name: "ann", region: "any", role: "admin" },
    { name: "web", region: "any", role: "client" },
  ];
  for (const holder of holders) {
    const subject = { identity: { platform: "shop", ...holder }, hosts: ["127.0.0.1"] };
    directory.store(holder.name, await issueCertificate(directory.authority(), subject, validity));
  }
  return directory;
}
