import { refusal } from "../protocol/status.ts";
import { fieldsMax, nestedTooDeeply } from "./request-fields.ts";

/** Maximum size of a request as JSON. Base64 makes it larger than over gRPC. */
export const jsonBytesMax: number = 4 * 1024 * 1024;
/** Maximum nesting of objects and lists. Each of etcd's 128 levels of transactions has three. */
const depthMax = 400;

/**
 * Finds where a JSON value ends, and enforces its limits before `JSON.parse` builds it. It reads
 * each character once, and leaves all errors of syntax to the parser.
 */
export class JsonScanner {
  /** The number of members and items so far. */
  fields = 0;
  /** Whether there was more than white space. */
  hasBegun = false;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /**
   * Reads the value's next part. Returns the offset after the value, or -1 if it goes on.
   * @throws {EtcdError} if the value exceeds a limit.
   */
  scan(text: string, from: number = 0): number {
    for (let at = from; at < text.length; at += 1) {
      if (this.#isInString) {
        at = this.#endOfString(text, at);
        if (at < text.length && this.#depth === 0) return at + 1;
      } else if (this.#take(text[at] as string)) return at + 1;
    }
    return -1;
  }

  /** Takes a character outside of strings, and returns whether it ends the value. */
  #take(character: string): boolean {
    if (character <= " ") return this.hasBegun && this.#depth === 0;
    this.hasBegun = true;
    if (character === "}" || character === "]") return (this.#depth -= 1) <= 0;
    this.#isInString = character === '"';
    const opens = character === "{" || character === "[";
    if (opens && (this.#depth += 1) > depthMax) throw nestedTooDeeply();
    if ((opens || character === ",") && (this.fields += 1) > fieldsMax)
      throw refusal("requestTooLarge");
    return false;
  }

  /** The offset of the closing quote, or the length of the text. */
  #endOfString(text: string, from: number): number {
    let at = from;
    // Nearly all bytes of a large request are base64, which has no escapes.
    const quote = text.indexOf('"', from);
    if (!this.#isEscaped && quote > from && text[quote - 1] !== "\\") at = quote;
    for (; at < text.length; at += 1) {
      if (!this.#isEscaped && text[at] === '"') break;
      this.#isEscaped = !this.#isEscaped && text[at] === "\\";
    }
    this.#isInString = at === text.length;
    return at;
  }
}

/** Splits the body of a stream into the texts of its requests. */
export class JsonValues {
  #scanner = new JsonScanner();
  #begun = "";

  /** The length of the incomplete request. */
  get length(): number {
    return this.#begun.length;
  }

  /**
   * Adds a chunk, and returns the requests that it completes.
   * @throws {EtcdError} if a request exceeds a limit.
   */
  add(chunk: string): string[] {
    const found: string[] = [];
    for (let from = 0; from < chunk.length;) {
      const end = this.#scanner.scan(chunk, from);
      const part = chunk.slice(from, end === -1 ? undefined : end);
      if (this.#scanner.hasBegun) this.#begun += part;
      if (this.#begun.length > jsonBytesMax) throw refusal("requestTooLarge");
      if (end !== -1) found.push(...this.end());
      from += part.length;
    }
    return found;
  }

  /** Returns what there is of the last request. */
  end(): string[] {
    const text = this.#begun;
    this.#begun = "";
    this.#scanner = new JsonScanner();
    return text === "" ? [] : [text];
  }
}
