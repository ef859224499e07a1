import { type AnswerMemory, type Flow, largeAnswerBytes } from "@meridian/transport";

/** The stream that owns a `SessionMemory`. */
interface MemoryOwner {
  /** Size of the output that the client has not read. */
  unreadBytes(): number;
  /** Called when a read's wait has ended. `answer` serves or refuses the read. */
  onTurn(isGranted: boolean, answer: () => void): void;
  /** Ends the stream, and drops its output. */
  cut(): void;
}

/** Counts the large answers and the replayed events of one session stream as memory. */
export class SessionMemory {
  readonly #owner: MemoryOwner;
  readonly #answers: AnswerMemory;
  readonly #replay: AnswerMemory;

  constructor(flow: Flow, owner: MemoryOwner) {
    this.#owner = owner;
    this.#answers = flow.answer(() => owner.cut());
    this.#replay = flow.answer(() => owner.cut());
  }

  /** Whether a read waits for memory. Later reads must stay behind it. */
  get isWaiting(): boolean {
    return this.#answers.isWaiting();
  }

  /** The size that counts. */
  get bytes(): number {
    return Math.max(this.#answers.bytes(), this.#replay.bytes());
  }

  /** Asks for the memory of one more answer. See `AnswerMemory.ask`. */
  ask(bytes: number, onTurn?: (isGranted: boolean) => void): boolean {
    return this.#answers.ask(this.#owner.unreadBytes() + bytes, (isGranted) => {
      this.#owner.onTurn(isGranted, () => onTurn?.(isGranted));
    });
  }

  /** Queues missed events by `step` if there is memory. Otherwise calls `retry` later. */
  replay(step: () => void, retry: (isGranted: boolean) => void): boolean {
    const count = (run: () => void): void => {
      run();
      this.#replay.hold(this.#owner.unreadBytes());
    };
    if (!this.#replay.ask(largeAnswerBytes, (isGranted) => count(() => retry(isGranted))))
      return false;
    count(step);
    return true;
  }

  /** Returns what the client has read. An answer in parts counts whole until its last part. */
  onDrain(isInParts: boolean): void {
    const unreadBytes = this.#owner.unreadBytes();
    this.#answers.hold(Math.min(this.#answers.bytes(), isInParts ? Infinity : unreadBytes));
    this.#replay.hold(Math.min(this.#replay.bytes(), unreadBytes));
  }

  release(): void {
    this.#answers.release();
    this.#replay.release();
  }
}
