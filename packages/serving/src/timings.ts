/** A histogram of durations. It records nothing until it is first read. */
export class Timings {
  isRead = false;
  /** Upper bounds of the buckets, in seconds: from a millisecond to eight seconds. */
  readonly #bounds = Array.from({ length: 14 }, (_, step) => 2 ** step / 1_000);
  readonly #counts = this.#bounds.map(() => 0);
  #count = 0;
  #sumMs = 0;

  add(ms: number): void {
    if (!this.isRead) return;
    const bucket = this.#bounds.findIndex((seconds) => ms <= seconds * 1_000);
    if (bucket >= 0) this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.#count += 1;
    this.#sumMs += ms;
  }

  /** The series in Prometheus's text format. `labels` is empty, or ends with a comma. */
  lines(name: string, labels: string = ""): string {
    this.isRead = true;
    let below = 0;
    const buckets = this.#bounds.map((seconds, bucket) => {
      below += this.#counts[bucket] ?? 0;
      return `${name}_bucket{${labels}le="${seconds}"} ${below}\n`;
    });
    const own = labels === "" ? "" : `{${labels.slice(0, -1)}}`;
    return (
      `${buckets.join("")}${name}_bucket{${labels}le="+Inf"} ${this.#count}\n` +
      `${name}_sum${own} ${this.#sumMs / 1_000}\n${name}_count${own} ${this.#count}\n`
    );
  }
}
