import { MeridianError } from "@meridian/wire";
import { type Flow, requestCost } from "./flow.ts";
import { overloadOf } from "./grpc/charges/call-charge.ts";
import type { Caller } from "./streams/stream.ts";

/** The memory of a call that another node has forwarded, apart from its request. */
const callBytes = 12 * 1024;

/**
 * Carries out a call that another node has received, at the cost of its real caller. A vital call,
 * such as a renewal, goes ahead of requests. It is never refused: the other node has bounded their
 * number.
 * @throws {MeridianError} OVERLOADED, or DEADLINE if `sender` has left. Nothing was done then.
 */
export async function runForwarded<T>(
  flow: Flow,
  sender: Pick<Caller, "signal" | "requestBytes">,
  isVital: boolean,
  work: () => Promise<T>,
): Promise<T> {
  const { requestBytes = 0 } = sender;
  const holding = flow.hold("requests");
  if (!isVital && !holding.take(callBytes + requestBytes)) throw overloadOf(holding);
  try {
    return await new Promise<T>((resolve, reject) => {
      let hasWaited = false;
      const begin = (): void => {
        if (!hasWaited || !sender.signal.aborted) work().then(resolve, reject);
        else reject(new MeridianError("DEADLINE", "the caller has left"));
      };
      hasWaited = !flow.run(requestCost + requestBytes, begin, isVital ? "heartbeat" : "request");
    });
  } finally {
    holding.release();
  }
}
