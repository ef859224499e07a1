/**
 * Cancels everything that is waiting on one connection, without waiting for its requests to
 * complete.
 */
export class Interruption {
  readonly #rejections = new Set<(error: Error) => void>();
  #error: Error | undefined;

  /** The reason the connection was ended, or undefined while it is open. */
  get error(): Error | undefined {
    return this.#error;
  }

  /** Settles with the result of `work`, or rejects if the connection is interrupted first. */
  guard<Value>(work: Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      if (this.#error === undefined) this.#rejections.add(reject);
      else reject(this.#error);
      void work.then(resolve, reject).finally(() => this.#rejections.delete(reject));
    });
  }

  raise(error: Error): void {
    this.#error ??= error;
    for (const reject of this.#rejections) reject(this.#error);
    this.#rejections.clear();
  }
}
