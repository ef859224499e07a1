import { ok } from "node:assert";
import { openSync } from "node:fs";
import { tmpdir } from "node:os";
import { buffer } from "node:stream/consumers";
import { gunzipSync, gzipSync } from "node:zlib";
import { BackupMoment, momentsOf, readBackups, stateAt } from "@meridian/backup";
import {
  digestOf,
  type Manifest,
  MemoryStore,
  OpenFile,
  packingOf,
} from "@meridian/backup/parsers";
import { hasCode, OperatorError } from "@meridian/input";
import { jsonWords, refused, type Target } from "../target.ts";

const fixture = "../../compatibility/fixtures/c81346fd-unfinalized.tar.gz";
const sampleBytesMax = 64 * 1024;
const id = "2027-01-01T00-00-00-000Z";

/**
 * A backup, up to the content of its stores. An input is the manifest, a zero byte and a
 * segment. The segment is packed if it is text, and the manifest gets its digest, so that
 * mutations reach what lies behind those checks.
 */
export async function backup(): Promise<Target> {
  const files = await filesOfFixture();
  const samples = [...files].flatMap(([name, content]) => {
    if (!name.endsWith("/manifest.json")) return [];
    const manifest = JSON.parse(String(content)) as Manifest;
    const packed = files.get(name.replace("manifest.json", "000001.jsonl.gz")) as Buffer;
    const segments = [{ ...manifest.segments[0], sha256: "#", bytes: undefined }];
    const lines = gunzipSync(packed).toString().split("\n");
    const text = lines.filter((line) => line.length < sampleBytesMax / 4).join("\n");
    // Without these two, the reader derives them from the segments.
    const older = { ...manifest, layout: undefined, lacks: undefined };
    return [manifest, older].flatMap((each) => {
      const head = Buffer.from(`${JSON.stringify({ ...each, id, segments })}\0`);
      const bodies = [text, lines[0] ?? ""].map((it) => Buffer.from(it));
      return [...bodies, gzipSync(lines[0] ?? "")].map((body) => Buffer.concat([head, body]));
    });
  });
  const small = samples.filter(({ length }) => length < sampleBytesMax);
  return { samples: small, words: jsonWords, bytesMax: 2 * 2 ** 20, parse };
}

async function parse(input: Buffer): Promise<boolean> {
  const end = input.includes(0) ? input.indexOf(0) : input.length;
  const body = input.subarray(end + 1);
  const packed = body[0] === 0x1f ? body : gzipSync(body, { level: 1 });
  const head = input.toString("utf8", 0, end).replace('"#"', `"${digestOf(packed)}"`);
  const store = new MemoryStore();
  await store.write(`${id}/manifest.json`, Buffer.from(head));
  await store.write(`${id}/000001.jsonl.gz`, packed);
  try {
    const backups = await readBackups([store]);
    const manifest = backups[0]?.manifest;
    if (manifest === undefined) return false;
    momentsOf(backups, { path: "/" });
    const { damages } = await stateAt(store, manifest, Infinity);
    const moment = await BackupMoment.read(store, manifest, Infinity);
    const own = moment.stores?.find(({ home }) => home === manifest.region);
    if (own !== undefined) await moment.contentOf(own);
    return damages.length === 0;
  } catch (error) {
    return refused(error, error instanceof OperatorError || hasCode(error, "UNSUPPORTED"));
  }
}

async function filesOfFixture(): Promise<ReadonlyMap<string, Buffer>> {
  using packed = new OpenFile(openSync(new URL(fixture, import.meta.url), "r"));
  const gzip = packingOf(packed);
  ok(gzip !== undefined && "content" in gzip);
  using archive = await OpenFile.spool(gzip.content(packed), tmpdir());
  const tar = packingOf(archive);
  ok(tar !== undefined && "members" in tar);
  const files = new Map<string, Buffer>();
  for await (const { name, chunks } of tar.members(archive)) {
    const content = await buffer(chunks);
    if (name.includes("/backups/")) files.set(name, content);
  }
  return files;
}
