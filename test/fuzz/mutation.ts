import { randomOf } from "@meridian/serving/harness";
import type { Target } from "./target.ts";

/** What a mutation draws from. */
interface Draw {
  readonly target: Target;
  /** An integer in `[0, bound)`. */
  readonly below: (bound: number) => number;
  readonly pick: <T>(items: readonly T[]) => T;
  /** A place in the input, rarely in a run of zeros. */
  readonly at: number;
}

type Mutation = (input: Buffer, draw: Draw) => Buffer;

/** Makes one input of a run. It depends only on its arguments, so any finding can be made again. */
export function inputOf(target: Target, seed: number, number: number): Buffer {
  const random = randomOf(Math.imul(seed, 0x9e37_79b1) ^ Math.imul(number, 0x85eb_ca6b));
  const below = (bound: number): number => Math.floor(random() * bound);
  const pick = <T>(items: readonly T[]): T => items[below(items.length)] as T;
  let input = pick(target.samples);
  for (let left = pick([1, 1, 1, 2, 2, 3, 6]); left > 0; left -= 1) {
    const mayMove = target.isPositional !== true || below(10) === 0;
    const mutation = pick(mayMove && below(3) > 0 ? moving : inPlace);
    const draw = { target, below, pick, at: placeIn(input, below) };
    input = mutation(input, draw).subarray(0, target.bytesMax);
  }
  return input;
}

const edges = [0, 1, 2, 0x7f, 0x80, 0xff, 0x1000, 0xffff, 2 ** 20, 2 ** 31 - 1, 2 ** 31, -2, -1];

const inPlace: readonly Mutation[] = [
  (input, { at, below }) => overwritten(input, at, Buffer.of((input[at] ?? 0) ^ (1 << below(8)))),
  (input, { at, below }) => overwritten(input, at, Buffer.of((input[at] ?? 0) + below(9) - 4)),
  (input, { at, pick }) => overwritten(input, at, Buffer.of(pick(edges))),
  (input, { at, pick, below }) => {
    const integer = Buffer.alloc(4);
    integer.writeUInt32BE(pick(edges) >>> 0);
    return overwritten(input, at, below(2) === 0 ? integer : integer.reverse());
  },
  (input, draw) => overwritten(input, draw.at, pieceOf(input, draw)),
];

const moving: readonly Mutation[] = [
  (input, { at }) => input.subarray(0, at),
  (input, { at, below }) => spliced(input, at, 1 + below(16)),
  (input, { at, pick, target }) => spliced(input, at, 0, pick(target.words)),
  (input, draw) => spliced(input, draw.at, 0, pieceOf(draw.pick(draw.target.samples), draw)),
  (input, draw) => {
    const piece = input.subarray(draw.at, draw.at + 1 + draw.below(draw.pick([1, 8, 64])));
    return spliced(input, draw.at, 0, repeated(piece, draw));
  },
  (input, draw) => spliced(input, draw.at, 0, repeated(draw.pick(draw.target.words), draw)),
  withOtherValue,
  withOtherValue,
];

/** Replaces the next value of JSON with a word, so that the text stays valid. */
function withOtherValue(input: Buffer, { at, pick, target }: Draw): Buffer {
  const value = /(?<=[:,[])(?:"[^"]*"|[\w.-]+|\[[^[\]]*\]|\{[^{}]*\})/;
  const found = value.exec(input.toString("latin1", at, at + 1_000));
  return spliced(input, at + (found?.index ?? 0), found?.[0].length ?? 1, pick(target.words));
}

/** Mostly a few times, and now and then until the input is as large as it may be. */
function repeated(piece: Buffer, { below, target }: Draw): Buffer {
  if (piece.length === 0) return piece;
  const bytesMax = below(50) === 0 ? target.bytesMax : 4_096;
  const count = Math.ceil((bytesMax >> below(6)) / piece.length / 1.1);
  return Buffer.alloc(count * piece.length, piece);
}

function placeIn(input: Buffer, below: Draw["below"]): number {
  for (let tries = 0; ; tries += 1) {
    const at = below(input.length);
    const near = input.subarray(Math.max(0, at - 8), at + 8);
    if (tries === 100 || near.some((byte) => byte !== 0)) return at;
  }
}

function pieceOf(input: Buffer, { below }: Draw): Buffer {
  const from = placeIn(input, below);
  return input.subarray(from, from + 1 + below(32));
}

function overwritten(input: Buffer, at: number, bytes: Buffer): Buffer {
  const copy = Buffer.from(input);
  bytes.copy(copy, at);
  return copy;
}

function spliced(input: Buffer, at: number, count: number, ...added: readonly Buffer[]): Buffer {
  return Buffer.concat([input.subarray(0, at), ...added, input.subarray(at + count)]);
}
