import type { Remark } from "@meridian/input";
import { hasChosenClients } from "@meridian/tree";

import { desiredStores } from "../desired-store.ts";
import { doorSystems, regionalRoot } from "../door-roots.ts";
import type { NodeDocument } from "../schema.ts";
import { exposedListeners } from "./exposure.ts";

/**
 * Finds the keys that have no safe default in this configuration. A node does not start until its
 * file has them. The remedies spell the node's region as `region`.
 */
export function missingChoices(
  config: NodeDocument,
  region: string = config.region,
): readonly Remark[] {
  return [
    ...plainTextChoice(config),
    ...rootChoices(config, region),
    ...prefixChoices(config),
    ...clientChoices(config),
  ];
}

/** Whether the clusters that a configuration lists are in more than one region. */
export function hasSeveralRegions(config: NodeDocument): boolean {
  const { region, cluster, global, groups = {}, regions } = config;
  const members = [cluster, global, ...Object.values(groups)].flat();
  return [...members.map((it) => it.region), ...Object.keys(regions)].some((it) => it !== region);
}

function* plainTextChoice(config: NodeDocument): Iterable<Remark> {
  const exposed = exposedListeners(config).map(({ key, address }) => `${address} (\`${key}\`)`);
  if (config.tls !== undefined || exposed.length === 0) return;
  const message =
    `missing; other machines could connect to ${exposed.join(", ")} without a login: ` +
    "set `tls` to the node's certificates, or choose plain text with `tls: off`";
  yield { path: "tls", message };
}

function* rootChoices(config: NodeDocument, region: string): Iterable<Remark> {
  if (!hasSeveralRegions(config)) return;
  for (const system of doorSystems) {
    const door = config.doors[system];
    if (door === undefined || door.root !== undefined) continue;
    const message =
      "missing; with several regions, choose a strict root such as " +
      `/global/${system}, whose locks hold in all regions, or "${regionalRoot(system, region)}" ` +
      "for separate data in each region, which is where a door without `root` has its data";
    yield { path: `doors.${system}.root`, message };
  }
}

function* prefixChoices({ tokens }: NodeDocument): Iterable<Remark> {
  const { issuers = [] } = tokens ?? {};
  if (new Set(issuers.map(({ issuer }) => issuer)).size < 2) return;
  const message =
    "missing; a user of one issuer would have the rights of another's user of that name: " +
    "give each issuer a prefix, or choose shared names with `prefix: none`";
  for (const [at, { prefix }] of issuers.entries())
    if (prefix === undefined) yield { path: `tokens.issuers[${at}].prefix`, message };
}

function* clientChoices({ tls, stores }: NodeDocument): Iterable<Remark> {
  if (typeof tls !== "object") return;
  const message =
    "does not say who may connect: name the certificates in `allow`, set `ownTls`, " +
    "or admit those of all teams with `allowAll: true`";
  for (const store of desiredStores(stores))
    if (!hasChosenClients(store)) yield { path: `stores.${store.name}`, message };
}
