/** A door's traffic statistics: packet counts, and response latency in milliseconds. */
export class Traffic {
  received = 0;
  sent = 0;
  #count = 0;
  #sum = 0;
  #min = Infinity;
  #max = 0;

  note(ms: number): void {
    this.#count += 1;
    this.#sum += ms;
    this.#min = Math.min(this.#min, ms);
    this.#max = Math.max(this.#max, ms);
  }

  reset(): void {
    this.received = 0;
    this.sent = 0;
    this.#count = 0;
    this.#sum = 0;
    this.#min = Infinity;
    this.#max = 0;
  }

  /** Response latency in ZooKeeper's format: `min/avg/max`. */
  get latency(): string {
    if (this.#count === 0) return "0/0.0/0";
    const average = (this.#sum / this.#count).toFixed(4);
    return `${Math.floor(this.#min)}/${average}/${Math.ceil(this.#max)}`;
  }
}
