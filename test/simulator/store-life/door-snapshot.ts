import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Content, contentOfSnapshot } from "@meridian/backup";
import { EtcdService, nodeOf } from "@meridian/doors/simulation";
import { expect } from "vitest";
import { EtcdClient } from "../doors/etcd-client.ts";
import { a } from "../zones/staged.ts";
import type { storeStage } from "./store-stage.ts";

interface Preparation {
  /** What a client asks of the door first. */
  readonly calls?: readonly (readonly [method: string, request: object])[];
  /** Whether the file lacks Meridian's own records, as that of an old release does. */
  readonly isOld?: boolean;
}

/** Saves a snapshot at a door, and reads it as `--from-snapshot` does. */
export async function snapshotAt(
  { stage, done }: Awaited<ReturnType<typeof storeStage>>,
  door: { readonly root: string; readonly storeId?: string },
  { calls = [], isOld = false }: Preparation = {},
): Promise<Content> {
  const member = stage.group(a).leader!;
  const node = { ...nodeOf(member), clock: member.clock, random: stage.scene.random };
  const parts = { ...node, ...door, progressMs: 600_000 };
  const client = new EtcdClient(new EtcdService(parts, parts).handlers, false);
  await done(client.call("KV/Put", { key: Buffer.from("/key"), value: Buffer.from("patient") }));
  for (const [method, request] of calls) await done(client.call(method, request));
  client.certified = "root";
  const blobs: Buffer[] = [];
  const take = (answer: object) => void blobs.push(Buffer.from((answer as { blob: Buffer }).blob));
  const ended = Promise.withResolvers<Error | undefined>();
  client.stream("Maintenance/Snapshot", take, ended.resolve)({});
  expect(await done(ended.promise)).toBeUndefined();
  using folder = mkdtempDisposableSync(join(tmpdir(), "meridian-snapshot-"));
  writeFileSync(
    join(folder.path, "saved.db"),
    (isOld ? unmarked : (it: Buffer) => it)(Buffer.concat(blobs)),
  );
  return await contentOfSnapshot(join(folder.path, "saved.db"));
}

/** Renames the records, and drops the checksum that no longer matches. */
function unmarked(file: Buffer): Buffer {
  return Buffer.from(
    file.subarray(0, -32).toString("latin1").replaceAll("meridian", "meridiam"),
    "latin1",
  );
}
