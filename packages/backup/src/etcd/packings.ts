import { pipeline, Readable, type Writable } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { InputError } from "@meridian/input";
import type { OpenFile } from "./open-file.ts";

/** A file in an archive. It must be read to its end before the next one is taken. */
export interface Member {
  readonly name: string;
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** A format that holds other files. */
export type Packing = {
  readonly name: string;
  /** The bytes by which it is known, in hexadecimal, and where they are. */
  readonly mark: string;
  readonly markOffset?: number;
} & (
  | { readonly content: (file: OpenFile) => AsyncIterable<Uint8Array> }
  | { readonly members: (file: OpenFile) => AsyncIterable<Member> }
  /** The command that writes the content to stdout. Node has no decoder for these formats. */
  | { readonly tool: string }
);

const packings: readonly Packing[] = [
  { name: "tar", mark: "7573746172", markOffset: 257, members: tarMembers },
  { name: "gzip", mark: "1f8b", content: (file) => fed(createGunzip(), file) },
  { name: "zip", mark: "504b0304", members: zipMembers },
  { name: "zstd", mark: "28b52ffd", content: (file) => fed(createZstdDecompress(), file) },
  { name: "xz", mark: "fd377a585a00", tool: "xz -dc" },
  { name: "bzip2", mark: "425a68", tool: "bzip2 -dc" },
  { name: "lz4", mark: "04224d18", tool: "lz4 -dc" },
  { name: "7z", mark: "377abcaf271c", tool: "7z x -so" },
];

/** The format of a file, by its first bytes. Its name may say anything. */
export function packingOf(file: OpenFile): Packing | undefined {
  const head = file.read(0, Math.min(file.bytes, 512));
  return packings.find(({ mark, markOffset = 0 }) => {
    return head.toString("hex", markOffset, markOffset + mark.length / 2) === mark;
  });
}

async function* tarMembers(file: OpenFile): AsyncGenerator<Member> {
  const { extract } = await import("tar-stream");
  const entries = extract();
  fed(entries as unknown as Writable, file);
  for await (const entry of entries)
    yield { name: entry.header.name, chunks: entry as AsyncIterable<Uint8Array> };
}

async function* zipMembers(file: OpenFile): AsyncGenerator<Member> {
  const { fromFdPromise } = await import("yauzl");
  const zip = await fromFdPromise(file.descriptor, { autoClose: false });
  for await (const entry of zip.eachEntry()) {
    if (!entry.canDecodeFileData()) {
      const cause = "its zip data is encrypted, or compressed other than by deflate";
      throw new InputError(`${cause}; unpack the archive, and name the snapshot`);
    }
    yield { name: entry.fileName, chunks: await zip.openReadStreamPromise(entry) };
  }
}

/** Pipes a file into a decoder. A failure destroys the decoder, and so reaches its reader. */
function fed<Decoder extends Writable>(decoder: Decoder, file: OpenFile): Decoder {
  pipeline(Readable.from(file.chunks(), { objectMode: false }), decoder, () => undefined);
  return decoder;
}
