import { InputError, readPem, readPrivateKey } from "@meridian/input";

import type { Server, SourcePlace } from "./source-place.ts";

/** An external system, and the part of it to copy. */
export interface ImportSource {
  readonly kind: "zookeeper" | "etcd" | "consul";
  /** Servers of one cluster, any of which may be down. */
  readonly servers: readonly Server[];
  /** Chroot or key prefix to copy, or "" for everything. */
  readonly part: string;
}

/** Credentials for reading from a source system. */
export interface SourceOptions {
  readonly auth?: string | undefined;
  /** TLS files. The options have the same names as in etcdctl. */
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

const ports = { zookeeper: 2181, etcd: 2379, consul: 8500 } as const;
/** The expected source address format, for messages. */
export const sourceForm =
  "zookeeper://HOST:PORT,…/CHROOT, or etcd:// or consul:// with HOST:PORT,…/PREFIX";

/**
 * Parses an address such as `zookeeper://10.0.0.7:2181/app`.
 * @throws {InputError}
 */
export function parseSource(text: string): ImportSource {
  const fault = faultOfAddress(text);
  if (fault !== undefined) throw new InputError(fault);
  return parseRecordedSource(text);
}

/** Returns advice if an address would be read as another one than its author means. */
export function faultOfAddress(text: string): string | undefined {
  if (!/^consul:\/\/.*\?\w+=/s.test(text)) return faultOfList(text);
  const remedy = "name a server of the datacenter that you mean, and give a token as a credential";
  return `"${text}" has a query, which would be part of the prefix: ${remedy}`;
}

/**
 * Returns advice if the servers of an address are not one list before one path. In
 * `a:2181/app,b:2181/app` the path would be `/app,b:2181/app`. Other paths may contain commas.
 */
function faultOfList(text: string): string | undefined {
  const [, scheme, rest = ""] = /^((?:zookeeper|etcd|consul):\/\/)(.*)$/s.exec(text) ?? [];
  const entries = rest.split(/[,;\s]+/).map((entry) => {
    const [, url, server = "", path = ""] = /^(\w+:\/\/)?([^/]*)(.*)$/.exec(entry) ?? [];
    return {
      server,
      path,
      isServer: url !== undefined || /.:\d{2,5}$|^\d+(?:\.\d+){3}$/.test(server),
    };
  });
  const first = entries.findIndex(({ path }) => path !== "");
  const bare = (path = ""): string => path.replace(/\/+$/, "");
  const isRepeated = (path: string): boolean =>
    path !== "" && bare(path) === bare(entries[first]?.path);
  const later = first < 0 ? [] : entries.slice(first + 1);
  const isInPath = later.some(({ isServer, path }) => isServer || isRepeated(path));
  const isMisspelt = /^[^/]*(?:;|:\/\/|[^,\s]\s+[^,\s/])/.test(rest);
  if (scheme === undefined || entries.length < 2 || !(isInPath || isMisspelt)) return undefined;
  const rule = "write the scheme once, then all servers with commas between them, then one path";
  const servers = entries.map(({ server }) => server).filter((server) => server !== "");
  const meant = later.every(({ path }) => path === "" || isRepeated(path))
    ? ` (did you mean ${scheme}${servers.join(",")}${entries[first]?.path ?? ""}?)`
    : ", which is the same for all servers";
  return `"${text}" is not one list of servers: ${rule}${meant}`;
}

/**
 * Like `parseSource`, for an address that a platform has already accepted and now reports.
 * @throws {InputError}
 */
export function parseRecordedSource(text: string): ImportSource {
  const [, kind, list = "", part = ""] =
    /^(zookeeper|etcd|consul):\/\/([^/]+)(\/.*)?$/.exec(text) ?? [];
  const servers = list.split(",").map((each): Server | undefined => {
    const [, host, port] = /^(\[[^\]]+\]|[^:]+)(?::(\d{1,5}))?$/.exec(each.trim()) ?? [];
    if (host === undefined || Number(port ?? 0) > 65_535) return undefined;
    const usual = ports[kind as ImportSource["kind"]];
    return { host: host.replaceAll(/^\[|\]$/g, ""), port: Number(port ?? usual) };
  });
  const known = servers.filter((server) => server !== undefined);
  const isKnown = kind === "zookeeper" || kind === "etcd" || kind === "consul";
  if (!isKnown || known.length < servers.length) {
    const meant = meantSource(text);
    const tail = meant === undefined ? "" : ` (did you mean ${meant}?)`;
    throw new InputError(`the source must be ${sourceForm}; found "${text}"${tail}`);
  }
  // A trailing slash on its own is not a key prefix.
  const isAll = part === "/";
  return {
    kind,
    servers: known,
    part: kind === "zookeeper" || isAll ? part.replace(/\/+$/, "") : part,
  };
}

/** Suggests an address whose scheme is inferred from its well-known port. */
function meantSource(text: string): string | undefined {
  const [, address = "", port] = /^(?:\w+:\/*)*([^/]+:(\d+).*)$/.exec(text) ?? [];
  const [kind] = Object.entries(ports).find(([, usual]) => usual === Number(port)) ?? [];
  return kind === undefined ? undefined : `${kind}://${address}`;
}

/** Returns the connection settings, with the certificates read from their files. */
export function placeOf(
  { servers }: ImportSource,
  { auth, cacert, cert, key }: SourceOptions,
): SourcePlace {
  if ((cacert ?? cert ?? key) === undefined) return { servers, auth };
  const tls = {
    ca: cacert === undefined ? undefined : readPem(cacert),
    cert: cert === undefined ? undefined : readPem(cert),
    key: key === undefined ? undefined : readPrivateKey(key),
    allowPartialTrustChain: true,
  };
  return { servers, auth, tls };
}

/**
 * Returns the default target: the path where the region's door serves the data under its old names.
 */
export function usualTarget({ kind, part }: ImportSource, region: string): string {
  return `/regions/${region}${kind === "zookeeper" ? part : `/${kind}`}`;
}
