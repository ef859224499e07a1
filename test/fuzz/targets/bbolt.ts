import { BoltReader, contentIn, ensure, SnapshotDamage } from "@meridian/backup/parsers";
import { boltFile, etcdBuckets } from "@meridian/doors/parsers";
import { jsonWords, refused, type Target } from "../target.ts";

const pageBytes = 4_096;

/** etcd's database, up to its keys, leases and accounts. An input is the file. */
export function bbolt(): Target {
  const samples = [fileOf(2, 4), fileOf(6, 3_000), fileOf(3, 9_000)];
  return { samples, words: jsonWords, bytesMax: 2 ** 20, isPositional: true, parse };
}

function parse(input: Buffer): boolean {
  const bytes = withChecksums(input);
  const read = (offset: number, length: number): Buffer => {
    // A real file allocates first, and has no offset beyond a safe integer.
    if (length > bytes.length || !Number.isSafeInteger(offset))
      throw new RangeError(`a read of ${length} bytes at ${offset}`);
    ensure(offset + length <= bytes.length, "it is cut short");
    return bytes.subarray(offset, offset + length);
  };
  try {
    contentIn(new BoltReader({ bytes: bytes.length, read }));
    return true;
  } catch (error) {
    return refused(error, error instanceof SnapshotDamage);
  }
}

/** Makes both meta pages match their checksums, so that mutations of their fields count. */
function withChecksums(input: Buffer): Buffer {
  const bytes = Buffer.from(input);
  for (let at = 16; at < 2 * pageBytes && at + 64 <= bytes.length; at += pageBytes) {
    let sum = 0xcbf29ce484222325n;
    for (const byte of bytes.subarray(at, at + 56))
      sum = BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n);
    bytes.writeBigUInt64LE(sum, at + 56);
  }
  return bytes;
}

function fileOf(count: number, valueBytes: number): Buffer {
  const keys = Array.from({ length: count }, (_, at) => {
    const revisions = { create_revision: 2, mod_revision: 2 + at, version: 1 };
    const value = Buffer.alloc(valueBytes);
    return { key: Buffer.from(`/a/${at}`), value, lease: at % 2, ...revisions };
  });
  const users = { root: { password: "", roles: ["reader"] } };
  const roles = { reader: [{ permType: 0, key: "YQ==", range_end: "Yg==" }] };
  const accounts = { enabled: true, revision: 3, secret: "", users, roles };
  const source = { id: "1", name: "jobs", root: "/jobs", residency: ["eu"], allow: ["user:a"] };
  const state = { revision: 20, keys, leases: [{ id: 1n, ttlSeconds: 60 }], accounts, source };
  return Buffer.concat([...resultOf(boltFile(resultOf(etcdBuckets(state)))).pages([])]);
}

function resultOf<T>(steps: Iterator<unknown, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
