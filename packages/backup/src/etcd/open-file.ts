import { randomUUID } from "node:crypto";
import { appendFileSync, closeSync, fstatSync, openSync, readSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { InputError } from "@meridian/input";
import { ensure, type RandomFile } from "./bolt-reader.ts";

const chunkBytes = 256 * 1024;

/** A regular file that is open for reading. It owns its descriptor. */
export class OpenFile implements RandomFile, Disposable {
  readonly descriptor: number;
  readonly bytes: number;

  constructor(descriptor: number) {
    this.descriptor = descriptor;
    this.bytes = fstatSync(descriptor).size;
  }

  /**
   * Writes a stream to a temporary file in `folder`. The file loses its name before its first byte,
   * so that a snapshot's secrets are gone with the process, however that ends.
   * @throws {InputError} if the folder cannot hold it. Errors of the stream pass through.
   */
  static async spool(chunks: AsyncIterable<Uint8Array>, folder: string): Promise<OpenFile> {
    const path = join(folder, `meridian-${randomUUID()}`);
    const descriptor = writing(folder, () => openSync(path, "wx+", 0o600));
    try {
      writing(folder, () => unlinkSync(path));
      for await (const chunk of chunks) writing(folder, () => appendFileSync(descriptor, chunk));
      return new OpenFile(descriptor);
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
  }

  read(offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    ensure(readSync(this.descriptor, bytes, 0, length, offset) === length, "it is cut short");
    return bytes;
  }

  /** All bytes, piece by piece. */
  *chunks(): Generator<Buffer> {
    for (let at = 0; at < this.bytes; at += chunkBytes)
      yield this.read(at, Math.min(chunkBytes, this.bytes - at));
  }

  [Symbol.dispose](): void {
    closeSync(this.descriptor);
  }
}

function writing<T>(folder: string, write: () => T): T {
  try {
    return write();
  } catch (cause) {
    const remedy = "set TMPDIR to a folder with space for the unpacked snapshot";
    throw new InputError(`cannot write to ${folder}: ${(cause as Error).message}; ${remedy}`, {
      cause,
    });
  }
}
