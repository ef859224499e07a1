import { createReadStream, openSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { InputError } from "@meridian/input";
import { isBolt } from "./bolt-reader.ts";
import { OpenFile } from "./open-file.ts";
import { type Member, type Packing, packingOf } from "./packings.ts";

/** Where piped input comes from, and where it is unpacked. By default, those of the process. */
export interface SnapshotPlace {
  readonly stdin?: AsyncIterable<Uint8Array> & { readonly isTTY?: boolean };
  readonly temporaryFolder?: string;
}

/** How many packings may lie in each other, as tar does in gzip. */
const depthMax = 4;

/**
 * Opens the database in a snapshot. `path` is a file, a pipe, or `-` for the standard input. The
 * snapshot may be packed with gzip, zstd, zip or tar, also among other files. Memory is bounded, as
 * all but a plain file goes through temporary files. Any unknown file is returned as it is.
 * @throws {InputError} if it is packed otherwise, or has no single database.
 * @throws {Error} with a description, if its packing is damaged.
 */
export async function openDatabase(path: string, place: SnapshotPlace = {}): Promise<OpenFile> {
  const { temporaryFolder = tmpdir() } = place;
  // A socket, which is the standard input of a Node program's child, cannot be opened by name.
  const isStdin = path === "-" || path === "/dev/stdin";
  if (!isStdin && statSync(path).isFile())
    return await unpacked(new OpenFile(openSync(path, "r")), temporaryFolder, 0);
  const pipe = isStdin ? (place.stdin ?? process.stdin) : createReadStream(path);
  if ("isTTY" in pipe && pipe.isTTY) throw new InputError("it is a terminal; pipe a snapshot in");
  const file = await OpenFile.spool(pipe, temporaryFolder);
  if (file.bytes > 0) return await unpacked(file, temporaryFolder, 0);
  file[Symbol.dispose]();
  throw new InputError("it is empty; check the command that writes to the pipe");
}

/** Takes over `file`, and returns it or the database in it. */
async function unpacked(file: OpenFile, folder: string, depth: number): Promise<OpenFile> {
  const packing = isBolt(file) ? undefined : packingOf(file);
  if (packing === undefined) return file;
  return await unpacked(await unwrap(file, packing, folder, depth), folder, depth + 1);
}

/** Removes one packing, and closes its file. */
async function unwrap(
  file: OpenFile,
  packing: Packing,
  folder: string,
  depth: number,
): Promise<OpenFile> {
  using packed = file;
  const { name } = packing;
  if ("tool" in packing) {
    const remedy = `pipe \`${packing.tool} FILE\` into \`--from-snapshot -\``;
    throw new InputError(`it is packed with ${name}; ${remedy}`);
  }
  if (depth === depthMax) throw new InputError(`it is packed over ${depthMax} times; unpack it`);
  try {
    if ("content" in packing) return await OpenFile.spool(packing.content(packed), folder);
    return await databaseAmong(packing.members(packed), name, folder);
  } catch (cause) {
    if (cause instanceof InputError) throw cause;
    throw new Error(`its ${name} data cannot be unpacked (${(cause as Error).message})`, { cause });
  }
}

/** Backup tools put certificates and settings beside the database, which is known by its bytes. */
async function databaseAmong(
  members: AsyncIterable<Member>,
  format: string,
  folder: string,
): Promise<OpenFile> {
  const remedy = "unpack the archive, and name the snapshot";
  let found: { readonly name: string; readonly file: OpenFile } | undefined;
  try {
    for await (const { name, chunks } of members) {
      const file = await OpenFile.spool(chunks, folder);
      const isDatabase = isBolt(file);
      if (isDatabase && found === undefined) {
        found = { name, file };
        continue;
      }
      file[Symbol.dispose]();
      if (isDatabase) throw new InputError(`it has both ${found?.name} and ${name}; ${remedy}`);
    }
  } catch (error) {
    found?.file[Symbol.dispose]();
    throw error;
  }
  if (found !== undefined) return found.file;
  throw new InputError(`it is a ${format} archive without a plain database of etcd; ${remedy}`);
}
