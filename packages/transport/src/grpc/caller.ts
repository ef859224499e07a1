import { MeridianError } from "@meridian/wire";
import type { Identity } from "../identity/identity.ts";
import { provedBy } from "../identity/proved-identities.ts";
import type { Caller } from "../streams/stream.ts";
import { identitiesOfToken } from "./admission/token-gate.ts";
import { chargeOf } from "./charges/call-charge.ts";
import { adminKey } from "./connection-gate.ts";
import { identityOfCall } from "./guarded-handlers.ts";
import { serverInternals } from "./internals.ts";

const claimedAdmin: readonly string[] = ["role:admin"];

/** The parts of a grpc-js server call that describe the caller. */
interface Call {
  getPeer(): string;
  getDeadline(): Date | number;
  readonly metadata?: { get(key: string): readonly (string | Buffer)[] };
  once(event: "cancelled", listener: () => void): unknown;
}

/** A caller over gRPC. Its signal is created on first use, because most handlers never need it. */
export class GrpcCaller implements Caller {
  readonly memory: Caller["memory"];
  requestBytes: number | undefined;
  isGone = false;
  readonly #call: Call;
  readonly #deadline: number;
  #controller: AbortController | undefined;

  constructor(call: Call, memory?: Caller["memory"]) {
    this.memory = memory;
    this.#call = call;
    this.#deadline = Number(call.getDeadline());
    call.once("cancelled", () => {
      this.isGone = true;
      this.#controller?.abort(gone());
    });
  }

  get address(): string {
    return this.#call.getPeer();
  }

  get flow(): Caller["flow"] {
    return chargeOf(this.#call)?.flow;
  }

  keep(requestBytes: number): void {
    chargeOf(this.#call)?.receive(requestBytes);
    this.requestBytes = requestBytes;
  }

  get identity(): Identity | undefined {
    return identityOfCall(this.#call);
  }

  get isEncrypted(): boolean {
    return serverInternals(this.#call).stream.session?.encrypted === true;
  }

  get identities(): readonly string[] {
    const ofToken = identitiesOfToken(this.#call);
    const ofCertificate = provedBy(this.identity);
    if (ofToken.length > 0) return [...ofCertificate, ...ofToken];
    // A port that admits a caller without an identity would let it pose as a node as well.
    const isClaimed = ofCertificate.length === 0 && this.#call.metadata?.get(adminKey).length;
    return isClaimed ? claimedAdmin : ofCertificate;
  }

  get traceparent(): string {
    return String(this.#call.metadata?.get("traceparent")[0] ?? "");
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.isGone) this.#controller.abort(gone());
    }
    return this.#controller.signal;
  }

  get deadlineMs(): number | undefined {
    if (this.#deadline === Infinity) return undefined;
    return Math.max(0, this.#deadline - Date.now());
  }
}

function gone(): MeridianError {
  const description = "the caller disconnected or its deadline passed";
  return new MeridianError("DEADLINE", description);
}
