import { dirname, join } from "node:path/posix";

import type { TlsFiles } from "@meridian/security";
import { allocatorEnvironment } from "@meridian/server/process";
import { clusterOf } from "@meridian/server/topology";

import { type Fleet, type FleetNode, nodeConfig } from "../fleet.ts";
import type { InputFile } from "../footprint.ts";
import { filled } from "../settings.ts";
import { agentName, isVoter } from "./rules.ts";
import type { BackupPlan } from "./schema.ts";

/** The process that backs up the clusters of one region: `meridian backup create --follow`. */
export interface BackupAgent {
  /** `REGION-backup`, which also names its certificate. */
  readonly name: string;
  readonly region: string;
  /** A voter in its region. The agent trusts the same CA. */
  readonly neighbor: FleetNode;
  readonly plan: BackupPlan;
  /** host:port of every voter, starting with those of its region. */
  readonly endpoints: readonly string[];
  /** Its credentials as an admin of its region, or undefined on a platform without TLS. */
  readonly tls: Pick<TlsFiles, "authority" | "certificate" | "key"> | undefined;
  readonly awsConfig: string | undefined;
  /** Every file that it reads, each with the dotted path of its setting. */
  readonly files: readonly InputFile[];
}

/** The name of the only context in an agent's file of contexts. */
const contextName = "backup";

/** Returns an agent for each region that has voters, or none if the fleet has no `backup`. */
export function backupAgentsOf(fleet: Fleet): readonly BackupAgent[] {
  const { backup: plan } = fleet.document;
  if (plan === undefined) return [];
  const voters = fleet.nodes.filter(isVoter);
  const firsts = voters.filter((node) => node === voters.find((it) => it.region === node.region));
  return firsts.map((neighbor) => {
    const { region } = neighbor;
    const near = voters.filter((node) => node.region === region);
    const endpoints = [...near, ...voters].map(({ address, addressFrom = {} }) => {
      return (Object.hasOwn(addressFrom, region) ? addressFrom[region] : undefined) ?? address;
    });
    const tls = tlsOf(fleet, plan, neighbor);
    const awsConfig = filled(plan.awsConfig, neighbor);
    const own = plan.tls === undefined ? "tls" : "backup.tls";
    const keys = new Set(
      near.map((node) => keyFileOf(plan)?.replaceAll("{region}", clusterOf(node))),
    );
    const files = [
      { key: "tls.authority", path: tls?.authority },
      { key: `${own}.certificate`, path: tls?.certificate },
      { key: `${own}.key`, path: tls?.key },
      ...[...keys].map((path) => ({ key: "backup.key", path })),
      { key: "backup.awsConfig", path: awsConfig },
    ].flatMap(({ key, path }) => (path === undefined ? [] : [{ key, path }]));
    const name = agentName(region);
    return {
      name,
      region,
      neighbor,
      plan,
      endpoints: [...new Set(endpoints)],
      tls,
      awsConfig,
      files,
    };
  });
}

/** Returns the arguments of `meridian` that start an agent, apart from those of `flagsOf`. */
export function commandOf({ region, endpoints, tls }: BackupAgent): readonly string[] {
  const context = tls === undefined ? [] : ["--context", contextName];
  const place = ["--only-region", region, "--endpoints", endpoints.join(","), ...context];
  return ["backup", "create", "--follow", ...place];
}

/** Returns the flags that carry the plan. The chart builds the same ones from its values. */
export function flagsOf(plan: BackupPlan): readonly string[] {
  const { to, key, keep, reportEvery } = plan;
  const flags = Object.entries({
    "--to": to,
    "--key": keyFileOf(plan),
    "--keep": keep,
    "--report-every": reportEvery,
  });
  const given = flags.flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
  return key === "off" ? [...given, "--unencrypted"] : given;
}

function keyFileOf({ key }: BackupPlan): string | undefined {
  return key === "off" ? undefined : key;
}

/** Returns an agent's environment, if the text of `contextsOf` is at `contextsPath`. */
export function environmentOf(
  { tls, awsConfig }: BackupAgent,
  contextsPath: string,
): Readonly<Record<string, string>> {
  return {
    ...allocatorEnvironment,
    ...(tls !== undefined && { MERIDIAN_CONTEXTS: contextsPath }),
    ...(awsConfig !== undefined && { AWS_CONFIG_FILE: awsConfig }),
  };
}

/** Returns the file of contexts that names an agent's certificate, or undefined without TLS. */
export function contextsOf({ tls }: BackupAgent): string | undefined {
  return tls && `${JSON.stringify({ contexts: { [contextName]: { tls } } }, undefined, 2)}\n`;
}

function tlsOf(fleet: Fleet, plan: BackupPlan, neighbor: FleetNode): BackupAgent["tls"] {
  // Relative paths begin where systemd's nodes have their files. Containers refuse such paths.
  const { tls } = nodeConfig(fleet, neighbor.name, `/etc/meridian/${neighbor.name}.yaml`);
  if (typeof tls !== "object") return undefined;
  const stem = join(dirname(tls.certificate), agentName(neighbor.region));
  const own = filled(plan.tls, neighbor) ?? { certificate: `${stem}.pem`, key: `${stem}.key` };
  return { authority: tls.authority, ...own };
}
