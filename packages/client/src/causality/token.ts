import { invalidArgument, MeridianError } from "@meridian/wire";
import { type Position, PositionMap } from "./position.ts";

/** First byte of a causal token. */
const CAUSAL = 1;
/** First byte of a stream token, whose first position belongs to the followed cluster. */
const STREAM = 2;
/** Maximum number of clusters in a token. No valid client produces a larger token. */
const clustersMax = 1_024;

/** Begins the name of an entry that is a mark, and no cluster's position. It sorts after those. */
export const markSign = "~";
/** The mark whose index is a version of the zone table. */
export const zonesMark: string = `${markSign}zones`;
/** The mark of a shortened token. Its index is the number of positions that were kept. */
const partialMark = `${markSign}partial`;

/**
 * Encodes positions as a causal token: base64url of a version byte, followed by the name,
 * incarnation and index of each cluster as varints. An empty list encodes as "".
 */
export function encodeToken(positions: readonly Position[]): string {
  return encode(CAUSAL, positions);
}

/**
 * Encodes a change stream's positions, starting with the followed cluster's. The result is also a
 * valid causal token, under that version of the zone table.
 */
export function encodeStreamToken(positions: readonly Position[], zonesVersion = 0): string {
  return encode(STREAM, marked(positions, zonesVersion));
}

function marked(positions: readonly Position[], zonesVersion: number): readonly Position[] {
  if (positions.length === 0 || zonesVersion === 0) return positions;
  return [...positions, { cluster: zonesMark, incarnation: 1, index: zonesVersion }];
}

/**
 * Encodes some of the positions of a causal token that is too long. The result is refused until it
 * has been merged into a token with further clusters.
 */
export function encodePartialToken(positions: readonly Position[]): string {
  const mark = { cluster: partialMark, incarnation: 1, index: positions.length };
  return encodeToken([...positions, mark]);
}

/**
 * Returns the causal token that covers two others, of which the second may be partial.
 * @throws {MeridianError} BAD_ARGUMENTS for text that is not a token.
 */
export function mergeTokens(one: string, other: string): string {
  const both = new PositionMap();
  both.addAll([...decodeEntries(one).positions, ...decodeEntries(other).positions]);
  both.clear(partialMark);
  return encodeToken(both.list());
}

/**
 * Decodes the marks of a token; see `Marks`.
 * @throws {MeridianError} BAD_ARGUMENTS for text that is not a token.
 */
export function decodeMarks(token: string): readonly Position[] {
  return decodeEntries(token).positions.filter((it) => isMark(it) && it.cluster !== partialMark);
}

/**
 * By cluster, the index up to which a watch has reported events that its positions do not cover.
 * The key "" stands for the clusters in which it has no position.
 */
export type Overhang = ReadonlyMap<string, number>;

/**
 * Encodes a watch's token. It stays a causal token for every release: the overhang consists of
 * second positions in incarnation 0, and decoders keep only a cluster's latest. That of "" comes
 * first, under the name of any cluster.
 */
export function encodeWatchToken(
  positions: readonly Position[],
  overhang?: Overhang,
  zonesVersion = 0,
): string {
  if (overhang === undefined) return encodeToken(marked(positions, zonesVersion));
  const names = positions.flatMap(({ cluster, incarnation }) => (incarnation > 0 ? cluster : []));
  const entry = (cluster: string, index?: number): Position[] =>
    index === undefined ? [] : [{ cluster, incarnation: 0, index }];
  return encodeToken([
    ...names.slice(0, 1).flatMap((name) => entry(name, overhang.get(""))),
    ...marked(positions, zonesVersion),
    ...names.flatMap((name) => entry(name, overhang.get(name))),
  ]);
}

/**
 * Decodes the overhang of a watch's token. Other tokens have none.
 * @throws {MeridianError} BAD_ARGUMENTS for text that is not a token.
 */
export function decodeOverhang(token: string): Overhang {
  const overhang = new Map<string, number>();
  for (const [place, at] of decodeStreamToken(token).positions.entries()) {
    if (at.incarnation === 0 && at.index > 0) overhang.set(place === 0 ? "" : at.cluster, at.index);
  }
  return overhang;
}

function encode(version: number, positions: readonly Position[]): string {
  if (positions.length === 0) return "";
  const bytes: number[] = [version];
  for (const { cluster, incarnation, index } of positions) {
    const name = new TextEncoder().encode(cluster);
    writeVarint(bytes, name.byteLength);
    for (const byte of name) bytes.push(byte);
    writeVarint(bytes, incarnation);
    writeVarint(bytes, index);
  }
  return Buffer.from(bytes).toString("base64url");
}

/**
 * Decodes the positions of a causal token, sorted by cluster name.
 * @throws {MeridianError} BAD_ARGUMENTS for text that is not a token.
 */
export function decodeToken(token: string): readonly Position[] {
  const positions = new PositionMap();
  positions.addAll(decodeStreamToken(token).positions);
  return positions.list();
}

/** The decoded positions in their original order, and the followed cluster. */
export interface StreamPlace {
  readonly positions: readonly Position[];
  /** The followed cluster, or undefined for a causal token that did not come from a stream. */
  readonly cluster: string | undefined;
}

/**
 * Decodes a stream token or a causal token.
 * @throws {MeridianError} BAD_ARGUMENTS for text that is not a token, or is a partial one.
 */
export function decodeStreamToken(token: string): StreamPlace {
  const place = decodeEntries(token);
  if (!place.positions.some(isMark)) return place;
  const positions = place.positions.filter((it) => !isMark(it));
  const kept = place.positions.find(({ cluster }) => cluster === partialMark)?.index ?? -1;
  if (positions.length > kept) return { positions, cluster: place.cluster };
  const message =
    "the causal token comes from an error, which had no room for all of it: " +
    "pass your earlier causal token to Sync for the same path, and use that of the response";
  throw new MeridianError("BAD_ARGUMENTS", message);
}

function isMark({ cluster }: Position): boolean {
  return cluster.startsWith(markSign);
}

/** Decodes positions and marks alike. */
function decodeEntries(token: string): StreamPlace {
  if (token === "") return { positions: [], cluster: undefined };
  if (typeof token !== "string" || !/^[A-Za-z0-9_-]+$/.test(token)) {
    throw invalidArgument(
      "a causal or resume token must be the complete string " +
        "returned by a client, an event or a command",
      token,
    );
  }
  const reader = new TokenReader(Buffer.from(token, "base64url"));
  const version = reader.byte();
  if (version !== CAUSAL && version !== STREAM) throw malformed();
  const positions: Position[] = [];
  while (!reader.done) {
    if (positions.length >= clustersMax) throw malformed();
    const cluster = reader.text(reader.varint());
    positions.push({ cluster, incarnation: reader.varint(), index: reader.varint() });
  }
  if (version === CAUSAL) return { positions, cluster: undefined };
  const [followed] = positions;
  if (followed === undefined) throw malformed();
  return { positions, cluster: followed.cluster };
}

function malformed(cause?: unknown): MeridianError {
  const options = cause === undefined ? {} : { cause };
  return new MeridianError(
    "BAD_ARGUMENTS",
    "the causal or resume token is malformed or truncated",
    options,
  );
}

/** Indexes go up to 2^53 - 1, beyond the range of 32-bit shifts. */
function writeVarint(to: number[], value: number): void {
  let rest = value;
  while (rest >= 128) {
    to.push((rest % 128) + 128);
    rest = Math.floor(rest / 128);
  }
  to.push(rest);
}

class TokenReader {
  readonly #bytes: Uint8Array;
  #place = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get done(): boolean {
    return this.#place >= this.#bytes.byteLength;
  }

  byte(): number {
    const byte = this.#bytes[this.#place];
    if (byte === undefined) throw malformed();
    this.#place += 1;
    return byte;
  }

  varint(): number {
    let value = 0;
    let scale = 1;
    for (;;) {
      const byte = this.byte();
      value += (byte % 128) * scale;
      if (!Number.isSafeInteger(value)) throw malformed();
      if (byte < 128) return value;
      scale *= 128;
    }
  }

  text(length: number): string {
    const end = this.#place + length;
    if (end > this.#bytes.byteLength) throw malformed();
    const bytes = this.#bytes.subarray(this.#place, end);
    this.#place = end;
    try {
      return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    } catch (error) {
      throw malformed(error);
    }
  }
}
