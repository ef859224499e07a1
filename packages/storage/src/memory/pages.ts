import { pageLength, type PageSpace, readPage, type ReadPage, writePage } from "../pages/pages.ts";

/**
 * In-memory pages, for tests and the simulator. Unlike `PageFiles`, it stores each page
 * immediately.
 */
export class MemoryPages implements PageSpace {
  readonly bytesMax: number;
  readonly #fails: (access: "read" | "write") => boolean;
  #pages: Buffer[] = [];
  #bytes = 0;
  #first = 0;

  /** `fails` returns whether the disk currently refuses reads or writes. */
  constructor(bytesMax: number, fails: (access: "read" | "write") => boolean = () => false) {
    this.bytesMax = bytesMax;
    this.#fails = fails;
  }

  get first(): number {
    return this.#first;
  }

  get end(): number {
    return this.#first + this.#pages.length;
  }

  add(bytes: readonly Uint8Array[], text: string): number {
    const number = this.#first + this.#pages.length;
    const page = Buffer.alloc(pageLength(bytes, text));
    writePage(page, number, bytes, text);
    this.#pages.push(page);
    this.#bytes += page.length;
    if (this.#fails("write")) this.dropBefore(number + 1);
    while (this.#bytes > this.bytesMax) this.dropBefore(this.#first + 1);
    return number;
  }

  read(number: number): ReadPage | undefined {
    const data = this.#pages[number - this.#first];
    // The reader owns its copy.
    const page = data && !this.#fails("read") ? readPage(Buffer.from(data), number) : undefined;
    if (page === undefined) this.dropBefore(number + 1);
    return page;
  }

  lose(number: number): void {
    this.dropBefore(number + 1);
  }

  dropBefore(number: number): void {
    const dropped = this.#pages.splice(0, Math.max(0, number - this.#first));
    for (const { length } of dropped) this.#bytes -= length;
    this.#first += dropped.length;
  }
}
