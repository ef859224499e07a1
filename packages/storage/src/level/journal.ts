import { crc32c, maskedCrc } from "../crc32c.ts";

/** The contents of a file in LevelDB's journal format. */
export interface Journal {
  /** The intact records. */
  readonly records: readonly Buffer[];
  /** The first range without intact records. LevelDB silently skips such ranges. */
  readonly dropped: Dropped | undefined;
  /** Whether zeros stand where a record belongs. LevelDB skips the rest of such a block too. */
  readonly hasHole: boolean;
}

/** A byte range in a journal that has no intact records. */
interface Dropped {
  readonly at: number;
  readonly bytes: number;
  /** Whether no intact record follows, as after a crash in the middle of a write. */
  readonly torn: boolean;
}

/**
 * Reads a journal the way LevelDB does. A journal consists of 32 KiB blocks. A record is a single
 * fragment, or several if it spans blocks. Each fragment has a checksum, length and type. After a
 * corrupt fragment, the rest of its block is skipped.
 */
export function readJournal(data: Buffer): Journal {
  const reader = new JournalReader(data);
  for (let at = 0; at < data.length;) at = reader.readFragment(at);
  return reader.finish();
}

class JournalReader {
  readonly #data: Buffer;
  readonly #records: Buffer[] = [];
  #dropped: Dropped | undefined;
  /** Fragments of an unfinished record, and the offset of the first. */
  #parts: Buffer[] = [];
  #begun = 0;
  #hasHole = false;

  constructor(data: Buffer) {
    this.#data = data;
  }

  /** Reads one fragment and returns the offset of the next. */
  readFragment(at: number): number {
    const { kind, content, end } = parseFragment(this.#data, at);
    switch (kind) {
      case "full":
      case "first":
        this.#begin(at, content);
        break;
      case "middle":
      case "last":
        if (this.#parts.length > 0) this.#parts.push(content);
        else this.#drop(at);
        break;
      case "damaged":
        this.#drop(this.#parts.length > 0 ? this.#begun : at);
        break;
      case "padding":
        this.#hasHole ||= end - at >= headerBytes;
        break;
    }
    if ((kind === "full" || kind === "last") && this.#parts.length > 0) {
      this.#records.push(Buffer.concat(this.#parts));
      this.#parts = [];
    }
    return end;
  }

  finish(): Journal {
    if (this.#parts.length > 0) this.#drop(this.#begun);
    return { records: this.#records, dropped: this.#dropped, hasHole: this.#hasHole };
  }

  #begin(at: number, content: Buffer): void {
    const dropped = this.#dropped;
    if (dropped?.torn === true) {
      this.#dropped = { at: dropped.at, bytes: at - dropped.at, torn: false };
    }
    this.#parts = [content];
    this.#begun = at;
  }

  #drop(from: number): void {
    this.#dropped ??= { at: from, bytes: this.#data.length - from, torn: true };
    this.#parts = [];
  }
}

interface Fragment {
  readonly kind: (typeof kinds)[number] | "damaged";
  readonly content: Buffer;
  /** Offset of the next fragment. */
  readonly end: number;
}

const blockBytes = 32 * 1024;
const headerBytes = 7;
const kinds = ["padding", "full", "first", "middle", "last"] as const;
const nothing = Buffer.alloc(0);

function parseFragment(data: Buffer, at: number): Fragment {
  const next = at - (at % blockBytes) + blockBytes;
  const damaged: Fragment = { kind: "damaged", content: nothing, end: next };
  const padding: Fragment = { kind: "padding", content: nothing, end: next };
  if (next - at < headerBytes) return padding;
  if (data.length - at < headerBytes) return damaged;
  const checksum = data.readUInt32LE(at);
  const length = data.readUInt16LE(at + 4);
  const end = at + headerBytes + length;
  const kind = kinds[data[at + 6] as number];
  if (kind === "padding" && length === 0 && checksum === 0) return padding;
  if (kind === undefined || kind === "padding") return damaged;
  if (end > next || end > data.length) return damaged;
  if (maskedCrc(crc32c(data.subarray(at + 6, end))) !== checksum) return damaged;
  return { kind, content: data.subarray(at + headerBytes, end), end };
}
