import { readdirSync, readFileSync } from "node:fs";
import { setImmediate as loopTurn } from "node:timers/promises";

/** An operation that has not ended after this many rounds is waiting for time to pass. */
const roundsMax = 200;
/** Turns of its event loop in which the client handles an answer and sends its next request. */
const clientTurns = 8;

/**
 * Lets one server run at a time, until it has nothing left to do. Messages then arrive in the same
 * order on every machine, and none shares a turn of the event loop with another by chance.
 */
export class Turns {
  readonly #round: readonly number[];

  /** Takes process ids, and suspends the processes. */
  constructor(leader: number, followers: readonly number[]) {
    this.#round = [leader, ...followers.flatMap((follower) => [follower, leader, follower])];
    for (const pid of [leader, ...followers]) suspend(pid);
  }

  /** Runs the servers until an operation of the client has ended, and all have heard of it. */
  async run<T>(operation: Promise<T>): Promise<T> {
    const state = { hasEnded: false };
    const end = (): boolean => (state.hasEnded = true);
    operation.then(end, end);
    for (let round = 0; round < roundsMax; round += 1) {
      for (let turn = 0; turn < clientTurns; turn += 1) await loopTurn();
      const isLast = state.hasEnded;
      for (const pid of this.#round) giveTurn(pid);
      if (isLast) return await operation;
    }
    throw new Error("an operation does not end while time stands still");
  }

  /** Has each server handle SIGUSR2. */
  signal(): void {
    for (const pid of new Set(this.#round)) {
      process.kill(pid, "SIGUSR2");
      giveTurn(pid);
    }
  }
}

function giveTurn(pid: number): void {
  process.kill(pid, "SIGCONT");
  // A thread may wake one that was already looked at, so two looks must agree.
  for (let [before, now] = ["", threadsOf(pid)]; now !== before || /State:\s[^S]/.test(now);) {
    pause();
    [before, now] = [now, threadsOf(pid)];
  }
  suspend(pid);
}

function suspend(pid: number): void {
  process.kill(pid, "SIGSTOP");
  while (!/State:\sT/.test(statusOf(pid, String(pid)))) pause();
}

/** The state of each thread, and how often it has gone to sleep. */
function threadsOf(pid: number): string {
  return readdirSync(`/proc/${pid}/task`)
    .map((thread) => statusOf(pid, thread))
    .join();
}

function statusOf(pid: number, thread: string): string {
  const status = readFileSync(`/proc/${pid}/task/${thread}/status`, "latin1");
  if (/State:\sZ/.test(status)) throw new Error("a server has exited");
  return status.match(/^(?:State|voluntary_ctxt_switches):.*/gm)?.join() ?? "";
}

const nothing = new Int32Array(new SharedArrayBuffer(4));

/** Sleeps without running the event loop, in which the client would send its next request. */
function pause(): void {
  Atomics.wait(nothing, 0, 0, 0.2);
}
