import { beyondHeap, meridianCodeOf, refusal } from "../protocol/status.ts";
import { admitted, type Caller, memoryOf } from "./call.ts";

/** The memory that an answer needs in all before its next step. */
export interface Need {
  readonly heapBytes: number;
  /** Size of the keys and values that encoding copies. */
  readonly copiedBytes: number;
  /** Whether `heapBytes` is only an upper bound, which a later need corrects. */
  readonly isBound?: boolean;
}

/** What a step waits for besides its turn: memory, or the disk. */
type Wait = Need | Promise<void> | void;

/** Work that yields at each point where the node may run other work, or where it has to wait. */
export type Steps<T> = Generator<Wait, T, void>;

/**
 * Runs the first step immediately, and each later step once it is admitted.
 * @throws {EtcdError} if the answer is too large for this node, or finds no memory in time.
 */
export function inTurns<T>(caller: Caller, steps: Steps<T>): T | Promise<T> {
  const first = advance(caller, steps);
  return first.done === true ? first.value : finish(caller, steps, first.value);
}

/** Runs a step, past any need that is met at once. */
function advance<T>(caller: Caller, steps: Steps<T>): IteratorResult<Wait, T> {
  for (;;) {
    const step = steps.next();
    if (step.done === true || !step.value || step.value instanceof Promise) return step;
    if (!ask(caller, step.value)) return step;
  }
}

async function finish<T>(caller: Caller, steps: Steps<T>, first: Wait): Promise<T> {
  let hasWaited = false;
  const goOn = () => admitted(caller, 0, () => advance(caller, steps));
  try {
    for (let need = first; !caller.signal.aborted;) {
      hasWaited ||= need !== undefined && !(need instanceof Promise);
      // oxlint-disable-next-line no-await-in-loop -- steps run sequentially
      const step = await (need ? granted(caller, need).then(goOn) : goOn());
      if (step.done === true) return step.value;
      need = step.value;
    }
  } catch (error) {
    // The revision was lost during the wait, and the client may not have named one.
    throw hasWaited && meridianCodeOf(error) === "COMPACTED" ? refusal("tooManyRequests") : error;
  }
  throw refusal("timeout");
}

async function granted(caller: Caller, need: Need | Promise<void>): Promise<void> {
  if (need instanceof Promise) return await need;
  const isGranted = await new Promise<boolean>((resolve) => {
    if (ask(caller, need, resolve)) resolve(true);
  });
  if (!isGranted) throw refusal("tooManyRequests");
}

function ask(caller: Caller, need: Need, onTurn?: (isGranted: boolean) => void): boolean {
  const memory = memoryOf(caller);
  const bytes = Math.min(need.heapBytes, memory.heapBytesMax) + need.copiedBytes;
  if (bytes < memory.bytes()) memory.hold(bytes, true);
  if (need.isBound === true || need.heapBytes <= memory.heapBytesMax)
    return memory.ask(bytes, onTurn);
  throw beyondHeap(
    "the response is too large for this node's heap; " +
      "read in pages with `limit`, or delete without `prev_kv`",
  );
}
