/** A parser under test. */
export interface Target {
  /** Valid inputs, from which all others are made. They are the same in every run. */
  readonly samples: readonly Buffer[];
  /** Pieces of the format that a mutation may insert. */
  readonly words: readonly Buffer[];
  /** The largest input that the parser's port or file lets through. */
  readonly bytesMax: number;
  /** Whether offsets matter, so that most mutations should move nothing. */
  readonly isPositional?: boolean;
  /** Returns whether the parser accepts an input, or refuses it properly. Throws on a finding. */
  readonly parse: (input: Buffer) => boolean | Promise<boolean>;
}

const messageLengthMax = 1_000;

/** Returns false for a proper refusal. Throws any other error, and one that quotes its input. */
export function refused(error: unknown, isProper: boolean): false {
  if (!isProper) throw error;
  const { message } = error as Error;
  if (message.length > messageLengthMax)
    throw new Error(`a refusal is too long: ${message.slice(0, 30)}`, { cause: error });
  return false;
}

/** Cuts an input into a few chunks, as a network does. The places depend only on the input. */
export function chunksOf(input: Buffer): readonly Buffer[] {
  const size = Math.max(1 + ((input.at(-1) ?? 0) % 23), input.length >> 5);
  return Array.from({ length: Math.ceil(input.length / size) }, (_, at) => {
    return input.subarray(at * size, (at + 1) * size);
  });
}

/** The words of a format that is based on JSON. */
export const jsonWords: readonly Buffer[] = [
  ...`null true 0 -1 1.5 1e400 9007199254740993 -9223372036854775809 [] {} [null] "" "0" "a"
      "/" "=" "\\ud800" "constructor" "__proto__" "toString" [ ] { } , : " \\ 9`.split(/\s+/),
  "\n",
  " ",
].map((word) => Buffer.from(word));
