/**
 * Runs tasks sequentially, each after the previous one has settled. If no task is pending, a new
 * one starts immediately, so that its disk operations are already in progress when `take` returns.
 */
export class SerialTasks {
  #last: Promise<void> = Promise.resolve();
  /** Number of tasks that have not settled. */
  #open = 0;
  readonly #end = (): void => {
    this.#open -= 1;
  };

  /** Runs a task after all earlier ones, and settles with its result. */
  take<T>(task: () => Promise<T>): Promise<T> {
    const turn = this.#open === 0 ? task() : this.#last.then(task);
    this.#open += 1;
    this.#last = turn.then(this.#end, this.#end);
    return turn;
  }
}
