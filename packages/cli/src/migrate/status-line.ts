import { note } from "../output/print.ts";

/** A progress line at the bottom of a terminal. It is not written to files or pipes. */
export class StatusLine implements Disposable {
  readonly #isShown: boolean;
  #text = "";

  constructor(isShown: boolean) {
    this.#isShown = isShown;
  }

  /** Replaces the line, truncating it to the width of the terminal. */
  show(text: string): void {
    const cut = text.slice(0, Math.max(20, process.stderr.columns - 1));
    if (!this.#isShown || cut === this.#text) return;
    this.#text = cut;
    process.stderr.write(`\r\u001B[K${cut}`);
  }

  /** Shows how many nodes of the source have been read. */
  readonly showRead = (count: number): void => this.show(`${count} znodes read`);

  /** Prints a message above the status line. */
  note(message: string): void {
    if (this.#text !== "") process.stderr.write("\r\u001B[K");
    note(message);
    if (this.#text !== "") process.stderr.write(this.#text);
  }

  /** Erases the status line. */
  clear(): void {
    if (this.#text !== "") process.stderr.write("\r\u001B[K");
    this.#text = "";
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}
