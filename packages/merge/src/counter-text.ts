/** The text of a counter's node: the value, then one line for the last write of each SDK client. */
export interface CounterText {
  readonly value: number;
  /** Each is a client's name, the number of its write, and the version that the write produced. */
  readonly marks: readonly string[];
}

const valuePattern = /^(?:-?\d{1,16})?$/;
const markPattern = /^[0-9a-f]{16} \d{1,16} \d{1,10}$/;

/** Parses the text of a counter's node. Empty text counts 0. Undefined if it is not a counter. */
export function parseCounter(text: string): CounterText | undefined {
  const [first = "", ...marks] = text
    .replace(/^\uFEFF/, "")
    .trimEnd()
    .split("\n");
  const value = Number(first);
  const isValue = valuePattern.test(first) && Number.isSafeInteger(value);
  return isValue && marks.every((mark) => markPattern.test(mark)) ? { value, marks } : undefined;
}
