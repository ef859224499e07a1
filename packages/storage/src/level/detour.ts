/** Bounds of the number of operations that use the thread pool after a slow one. */
const aside = { min: 4, max: 1_024 };

/**
 * Chooses between the event loop and the thread pool. In the kernel's cache, a small read or write
 * takes microseconds, and the pool would take ten times as long. After one that has waited for the
 * disk, the next use the pool. Only a few do at first, since one may be slow by chance on a busy
 * machine.
 */
export class Detour {
  #left = 0;
  #next = aside.min;

  /** Whether the next operation should use the pool. */
  take(): boolean {
    if (this.#left === 0) return false;
    this.#left -= 1;
    return true;
  }

  /** Records how an operation on the event loop went. One during a detour proves nothing. */
  note(isSlow: boolean): void {
    if (this.#left > 0) return;
    if (isSlow) this.#left = this.#next;
    this.#next = isSlow
      ? Math.min(4 * this.#next, aside.max)
      : Math.max(this.#next >> 1, aside.min);
  }
}
