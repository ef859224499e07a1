import { parseAddress } from "@meridian/input";
import { type NodeConfig, storeTlsFiles } from "@meridian/server/config";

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
    ...issuers,
    { key: "doors.zookeeper.saslUsers", path: doors.zookeeper?.saslUsers },
    ...Object.values(doors.certificates ? storeTlsFiles(doors.certificates, "STORE") : {}).map(
      (path) => ({ key: "doors.certificates", path }),
    ),
    ...backend.flatMap((store, place) => [
      { key: `backend[${place}].auth`, path: store.auth },
      ...tlsFiles(`backend[${place}].tls`, store.tls),
    ]),
  ].flatMap(({ key, path }) => (path === undefined ? [] : [{ key, path }]));
}

const tlsKeys = ["certificate", "key", "authority"] as const;

function tlsFiles(
  prefix: string,
  files: { readonly [key in (typeof tlsKeys)[number]]?: string | undefined } | undefined,
) {
  return tlsKeys.map((key) => ({ key: `${prefix}.${key}`, path: files?.[key] }));
}
