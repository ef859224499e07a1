import { randomBytes } from "node:crypto";
import { counted, InputError, OperatorError } from "@meridian/input";
import {
  type ContentSource,
  parentOf,
  parseJson,
  passwordsMark,
  pathOf,
  sourceMark,
} from "@meridian/tree";
import { CreateMode, type IStoreLease } from "@meridian/wire";
import * as z from "zod";
import {
  accountsPath,
  type Content,
  type ContentNode,
  revisionMargin,
} from "../content/content.ts";
import { atLeast, BoltReader, ensure } from "./bolt-reader.ts";
import { openDatabase, type SnapshotPlace } from "./database-file.ts";
import { decoderOf } from "./etcd-records.ts";

/** A version's key is its revision, "_" and its place in the transaction. A deletion adds "t". */
const revisionKeyBytes = 17;
/** Stands for a password that the file lacks. No password matches it. */
const lostHash = "!";
const noData = new Uint8Array(0);
const hashesShape = z.record(z.string(), z.string());
const sourceShape = z.object({
  id: z.string(),
  name: z.string(),
  root: z.string(),
  allow: z.array(z.string()).optional(),
  residency: z.array(z.string()).optional(),
});

/**
 * Reads the latest state in a file of `etcdctl snapshot save`, or in a member's `snap/db`. See
 * `openDatabase` for the forms that it may have.
 * @throws {OperatorError} CORRUPT if it is damaged; BAD_ARGUMENTS if it cannot be read.
 */
export async function contentOfSnapshot(path: string, place?: SnapshotPlace): Promise<Content> {
  const name = path === "-" ? "the standard input" : path;
  try {
    using file = await openDatabase(path, place);
    return contentIn(new BoltReader(file));
  } catch (cause) {
    const { message } = cause as Error;
    if (cause instanceof InputError || (cause instanceof Error && "syscall" in cause))
      throw new InputError(
        `cannot read ${path === "-" ? name : `the snapshot ${path}`}: ${message}`,
        { cause },
      );
    const remedy = "take another with `etcdctl snapshot save`";
    throw new OperatorError(
      "CORRUPT",
      `${name} is no sound snapshot of etcd: ${message}; ${remedy}`,
      { cause },
    );
  }
}

/** @throws {SnapshotDamage} */
export function contentIn(file: BoltReader): Content {
  const leases = leasesIn(file);
  const { nodes, revision } = keysIn(file);
  const warnings: string[] = [];
  if (!file.hasDigest)
    warnings.push(
      "the file has no checksum: a damaged value goes unnoticed, " +
        "and a member's last writes may be missing",
    );
  const ids = new Set(leases.map(({ id }) => id));
  const orphans = [...nodes.values()].filter(({ lease }) => lease !== "" && !ids.has(lease));
  for (const node of orphans) nodes.set(node.path, { ...node, lease: "", mode: modeOf(node.data) });
  if (orphans.length > 0)
    warnings.push(
      `the file lacks the leases of ${counted(orphans.length, "key")}, which will not expire`,
    );
  const accounts = accountsIn(file);
  const lost = Object.entries(accounts.users).filter(([, { password }]) => password === lostHash);
  if (lost.length > 0) {
    const how = accounts.enabled ? ", with a certificate whose common name is root" : "";
    const names = lost.map(([name]) => name).join(", ");
    warnings.push(`the file has no password for ${names}: run \`etcdctl user passwd\`${how}`);
  }
  if (Object.keys({ ...accounts.users, ...accounts.roles }).length > 0)
    nodes.set(accountsPath, nodeAt(accountsPath, Buffer.from(JSON.stringify(accounts)), revision));
  addParents(nodes);
  const numbers = { revision: revision + revisionMargin, sequenceGaps: 0, skipped: 0 };
  const source = markIn(file, sourceMark, sourceShape, "the original store") as
    | ContentSource
    | undefined;
  // A file without members was saved at a door, which may not have named its store.
  const hidesSource = source === undefined && file.isEmpty("members");
  const origin = { source, hidesSource };
  return { protocol: "etcd", nodes: [...nodes.values()], leases, ...origin, warnings, ...numbers };
}

/** A record that a door adds to its snapshots. */
function markIn(file: BoltReader, mark: string, shape: z.ZodType, what: string): unknown {
  for (const [name, value] of file.bucket("meta")) {
    if (name.toString() !== mark) continue;
    const record = parseJson(value.toString());
    ensure(shape.safeParse(record).success, `its record of ${what} is damaged`);
    return record;
  }
  return undefined;
}

/**
 * The content with its authentication off, if that is on and root has lost its password. Without a
 * certificate, no client could then log in, or set a password. Otherwise undefined.
 */
export function withoutLockout(content: Content): Content | undefined {
  const node = content.nodes.find(({ path }) => path === accountsPath);
  if (node === undefined) return undefined;
  const accounts = JSON.parse(Buffer.from(node.data).toString()) as ReturnType<typeof accountsIn>;
  if (!accounts.enabled || accounts.users["root"]?.password !== lostHash) return undefined;
  const data = Buffer.from(JSON.stringify({ ...accounts, enabled: false }));
  return { ...content, nodes: content.nodes.map((it) => (it === node ? { ...node, data } : it)) };
}

function numberIn(bytes: Buffer): bigint {
  return atLeast(8, bytes, "a number").readBigUInt64BE();
}

/** The last version of each key by its node's path, and the file's revision. */
function keysIn(file: BoltReader): { nodes: Map<string, ContentNode>; revision: number } {
  const nodes = new Map<string, ContentNode>();
  const decode = decoderOf("KeyValue");
  let revision = 1;
  for (const [place, bytes] of file.bucket("key")) {
    revision = Number(numberIn(place));
    // `etcdutl snapshot restore --bump-revision` leaves an empty record.
    if (bytes.length === 0) continue;
    const record = decode(bytes);
    const path = pathOf("/", Buffer.from(record.key).toString("latin1"));
    const damage = `the key of revision ${revision} is damaged`;
    ensure(record.key.length > 0, damage);
    nodes.delete(path);
    if (place.length > revisionKeyBytes) continue;
    const czxid = Number(record.created);
    const version = Number(record.version) - 1;
    ensure(
      Number(record.modified) === revision && czxid > 0 && czxid <= revision && version >= 0,
      damage,
    );
    const node = nodeAt(path, new Uint8Array(record.value), czxid);
    const lease = String(record.lease);
    const leased = lease !== "0" && { lease, mode: CreateMode.EPHEMERAL };
    nodes.set(path, { ...node, ...leased, stat: { ...node.stat, mzxid: revision, version } });
  }
  // A compaction may have removed the last change, if that was a deletion.
  for (const [name, value] of file.bucket("meta"))
    if (name.toString().endsWith("CompactRev"))
      revision = Math.max(revision, Number(numberIn(value)));
  return { nodes, revision };
}

function leasesIn(file: BoltReader): readonly IStoreLease[] {
  const decode = decoderOf("Lease");
  return Array.from(file.bucket("lease"), ([key, bytes]) => {
    const { id, ttl } = decode(bytes);
    ensure(
      String(id) === String(BigInt.asIntN(64, numberIn(key))) && Number(ttl) > 0,
      "a lease is damaged",
    );
    return { id: String(id), ttlSeconds: Math.min(Number(ttl), 2 ** 32 - 1) };
  });
}

/** The users and roles, as the door keeps them. */
function accountsIn(file: BoltReader) {
  const userIn = decoderOf("User");
  const roleIn = decoderOf("Role");
  const tableOf = <T>(
    bucket: string,
    convert: (bytes: Buffer, name: string) => T,
  ): Record<string, T> =>
    Object.fromEntries(
      Array.from(file.bucket(bucket), ([name, it]) => [String(name), convert(it, String(name))]),
    );
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  const marked = markIn(file, passwordsMark, hashesShape, "passwords");
  const hashes = new Map(Object.entries(marked ?? {}) as [string, string][]);
  const { authEnabled, authRevision } = tableOf("auth", (bytes) => bytes);
  return {
    enabled: authEnabled?.[0] === 1,
    revision: authRevision === undefined ? 1 : Number(numberIn(authRevision)),
    secret: base64(randomBytes(32)),
    users: tableOf("authUsers", (bytes, name) => {
      const { password, roles, options } = userIn(bytes);
      const hash = password || hashes.get(name) || lostHash;
      return { password: options?.noPassword === true ? "" : hash, roles };
    }),
    roles: tableOf("authRoles", (bytes) =>
      roleIn(bytes).grants.map(({ type, key, end }) => {
        return { permType: type, key: base64(key), range_end: base64(end) };
      }),
    ),
  };
}

/** Adds the root, and the containers that a put would create. The loop visits those too. */
function addParents(nodes: Map<string, ContentNode>): void {
  nodes.set("/", { ...nodeAt("/", noData, 0), mode: CreateMode.PERSISTENT });
  for (const { path, stat } of nodes.values()) {
    if (path === "/") continue;
    const above = parentOf(path);
    const parent = nodes.get(above) ?? {
      ...nodeAt(above, noData, stat.czxid),
      mode: CreateMode.CONTAINER,
    };
    const count = parent.nextSequence + 1;
    nodes.set(above, { ...parent, nextSequence: count, stat: { ...parent.stat, cversion: count } });
  }
}

/** etcd keeps no times. */
function nodeAt(path: string, data: Uint8Array, revision: number): ContentNode {
  const zxids = { czxid: revision, mzxid: revision, pzxid: revision };
  const stat = { ...zxids, ctimeMs: 0, mtimeMs: 0, version: 0, cversion: 0, aversion: 0 };
  return {
    path,
    data,
    stat,
    mode: modeOf(data),
    isNull: false,
    ttlMs: 0,
    access: undefined,
    nextSequence: 0,
    lease: "",
  };
}

function modeOf(data: Uint8Array): ContentNode["mode"] {
  return data.byteLength === 0 ? CreateMode.VALUE : CreateMode.PERSISTENT;
}
