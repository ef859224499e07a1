/**
 * The files in `divergence/`, which list the writes that a forced promotion has abandoned.
 *
 * A node that encrypts its data seals them. Each line of a sealed file is one encrypted batch in
 * base64, which is bound to its line number. The last batch is empty, so a cut file is noticed.
 */
import { createReadStream, createWriteStream, existsSync } from "node:fs";
import { open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";

import { InputError, makeDirectory, syncDirectory } from "@meridian/input";
import { Cipher, isSealed, keyIdOf, type SealingKey } from "@meridian/storage";

type Batches = Iterable<Buffer> | AsyncIterable<Buffer>;

/** Number of buffered characters that triggers a write. */
const batchMax = 256 * 1024;
const sealedSuffix = ".sealed";

/** Writes lines to a file atomically and durably. With a cipher, the file is `path.sealed`. */
export function writeLines(
  path: string,
  lines: Iterable<string>,
  cipher: Cipher | undefined,
): Promise<void> {
  if (cipher === undefined) return replace(path, batchesOf(lines));
  return replace(path + sealedSuffix, sealed(batchesOf(lines), cipher));
}

/**
 * Yields the plain text of a sealed file.
 * @throws {InputError} if it is not sealed or incomplete.
 * @throws {StorageError} SEALED if its key is missing, CORRUPT if it was modified.
 */
export function unsealLines(
  path: string,
  keys: readonly [SealingKey, ...SealingKey[]],
): AsyncGenerator<Buffer> {
  return opened(path, new Cipher(keys));
}

/** Seals the files in a data directory's `divergence/` that are plain, or have an old key. */
export async function sealDivergence(directory: string, cipher: Cipher | undefined): Promise<void> {
  const folder = join(directory, "divergence");
  if (cipher === undefined || !existsSync(folder)) return;
  const paths = (await readdir(folder)).map((name) => join(folder, name));
  // oxlint-disable-next-line no-await-in-loop -- each file needs disk space for a second copy
  for (const path of paths) await sealFile(path, cipher);
  syncDirectory(folder);
}

async function sealFile(path: string, cipher: Cipher): Promise<void> {
  if (path.endsWith(".jsonl")) {
    await replace(path + sealedSuffix, sealed(createReadStream(path), cipher));
    await rm(path);
  } else if (path.endsWith(".jsonl.part")) {
    // The entries of an interrupted export are still in the log, and are exported again.
    await rm(path);
  } else if (path.endsWith(sealedSuffix) && cipher.ids.indexOf(await keyOf(path)) > 0) {
    await replace(path, sealed(opened(path, cipher), cipher));
  }
}

/** The ID of the key that has sealed a file, or "" if the file is empty. */
async function keyOf(path: string): Promise<string> {
  await using file = await open(path);
  for await (const line of file.readLines()) return keyIdOf(Buffer.from(line, "base64"));
  return "";
}

async function replace(path: string, batches: Batches): Promise<void> {
  makeDirectory(dirname(path));
  await pipeline(batches, createWriteStream(`${path}.part`, { flush: true }));
  await rename(`${path}.part`, path);
  syncDirectory(dirname(path));
}

function* batchesOf(lines: Iterable<string>): Generator<Buffer> {
  let batch = "";
  for (const line of lines) {
    batch += line;
    if (batch.length < batchMax) continue;
    yield Buffer.from(batch);
    batch = "";
  }
  if (batch !== "") yield Buffer.from(batch);
}

async function* sealed(batches: Batches, cipher: Cipher): AsyncGenerator<Buffer> {
  let number = 0;
  const lineOf = (batch: Buffer): Buffer => {
    number += 1;
    return Buffer.from(`${cipher.seal(placeOf(number), batch).toString("base64")}\n`);
  };
  for await (const batch of batches) yield lineOf(batch);
  yield lineOf(Buffer.of());
}

async function* opened(path: string, cipher: Cipher): AsyncGenerator<Buffer> {
  await using file = await open(path);
  let number = 0;
  for await (const line of file.readLines()) {
    number += 1;
    const value = Buffer.from(line, "base64");
    if (!isSealed(value)) throw new InputError(`line ${number} is not sealed`);
    const batch = cipher.open(placeOf(number), value);
    if (batch.length === 0) return;
    yield batch;
  }
  throw new InputError(`it is cut off after line ${number}`);
}

function placeOf(number: number): Buffer {
  return Buffer.from(`divergence ${number}`);
}
