import { join, posix } from "node:path";

import { parseAddress } from "@meridian/input";
import {
  allowsPort,
  type NodeConfig,
  portRange,
  storesMax,
  storeTlsFiles,
  desiredStores,
} from "@meridian/server/config";

/** A port that a node opens. */
export interface Listener {
  /** `grpc`, `metrics`, or the name of a door. */
  readonly name: string;
  /** Dotted path of the `address` setting in the node's configuration. */
  readonly key: string;
  readonly address: string;
  readonly port: number;
}

/** A file that a node reads. */
export interface InputFile {
  /** Dotted path of the `path` setting in the node's configuration. */
  readonly key: string;
  readonly path: string;
}

/** Returns the ports that a node opens, starting with its gRPC port. */
export function listenersOf({ listen, metrics, doors }: NodeConfig): readonly Listener[] {
  const others = { metrics, zookeeper: doors.zookeeper, etcd: doors.etcd };
  return [
    { name: "grpc", key: "listen", address: listen },
    ...Object.entries(others).flatMap(([name, settings]) => {
      const key = name === "metrics" ? "metrics.listen" : `doors.${name}.listen`;
      return settings === undefined ? [] : [{ name, key, address: settings.listen }];
    }),
  ].map((each) => ({ ...each, port: parseAddress(each.address)?.port ?? 0 }));
}

/**
 * Returns the ports at which a node may open the doors of stores. Of a range for more stores than
 * a platform can have, these are the first ones, which new stores get, and those in the file.
 */
export function storePortsOf(config: NodeConfig): readonly number[] {
  const [first, last] = portRange(config.doors.ports ?? "") ?? [1, 0];
  const length = Math.min(last - first + 1, storesMax);
  const ports = new Set(Array.from({ length }, (_, at) => first + at));
  for (const { port } of desiredStores(config.stores))
    if (allowsPort(config.doors, port)) ports.add(port);
  for (const { port } of listenersOf(config)) ports.delete(port);
  return [...ports];
}

/** Returns the files that a node reads, starting with its certificates. */
export function filesOf(config: NodeConfig): readonly InputFile[] {
  const { tls, encryption, tokens, doors, backend = [] } = config;
  const issuers = (tokens?.issuers ?? []).map(({ jwks }, place) => ({
    key: `tokens.issuers[${place}].jwks`,
    path: /^https?:/.test(jwks) ? undefined : jwks,
  }));
  return [
    ...tlsFiles("tls", tls === "off" ? undefined : tls),
    { key: "encryption.keys", path: encryption?.keys },
    { key: "tokens.secrets", path: tokens?.secrets },
    { key: "tokens.issuingKey", path: tokens?.issuingKey },
    ...issuers,
    { key: "doors.zookeeper.saslUsers", path: doors.zookeeper?.saslUsers },
    ...storeFiles(config).map((path) => ({ key: "doors.certificates", path })),
    ...backend.flatMap((store, place) => [
      { key: `backend[${place}].auth`, path: store.auth },
      ...tlsFiles(`backend[${place}].tls`, store.tls),
    ]),
  ].flatMap(({ key, path }) => (path === undefined ? [] : [{ key, path }]));
}

/** Whether `path` is `directory` or is inside it. */
export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(posix.resolve(directory, "x").slice(0, -1));
}

/** The files that the declared stores need, or else their pattern. */
function storeFiles({ doors, stores }: NodeConfig): readonly string[] {
  const { certificates: folder } = doors;
  if (folder === undefined) return [];
  const needy = desiredStores(stores).filter(
    (it) => (it.ownTls || it.sasl) && allowsPort(doors, it.port),
  );
  const pattern = { name: "STORE", ownTls: true, sasl: true };
  return (needy.length > 0 ? needy : [pattern]).flatMap(({ name, ownTls, sasl }) => [
    ...(ownTls ? Object.values(storeTlsFiles(folder, name)) : []),
    ...(sasl ? [join(folder, `${name}.sasl`)] : []),
  ]);
}

const tlsKeys = ["certificate", "key", "authority"] as const;

function tlsFiles(
  prefix: string,
  files: { readonly [key in (typeof tlsKeys)[number]]?: string | undefined } | undefined,
) {
  return tlsKeys.map((key) => ({ key: `${prefix}.${key}`, path: files?.[key] }));
}
