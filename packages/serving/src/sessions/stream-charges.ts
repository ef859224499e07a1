import type { AdmissionControl, Flow, FlowOwner, Holding, Resource } from "@meridian/transport";
import type { IHello } from "@meridian/wire";
import type { Principal, RequestBatch } from "../pipeline/call.ts";
import type { MeridianCall } from "../pipeline/meridian-protocol.ts";
import { overloaded, type Refusal } from "../refusal.ts";
import { RunningCharge, unchargedBytes } from "../streams/running-charge.ts";

/** The heap of an idle stream, and that of an identity apart from its text. */
const sessionBytes = 8 * 1024;
const identityBytes = 64;
/** The call that carries a forwarded stream. The port charges none on a node's connection. */
const callBytes = 10 * 1024;
/** The heap of a request that waits for a write, a read index or a position. */
const requestBytes = 1_536;

/** The stream that owns a `StreamCharges`. */
interface ChargedStream {
  onDelayed(): void;
  farewell(refusal: Refusal): void;
  /** Ends the stream, and drops its output. */
  reset(refusal: Refusal): void;
}

/** What one session stream holds in the ledger, apart from watches, and whom that is charged to. */
export class StreamCharges implements FlowOwner {
  store: string | undefined;
  address: string;
  identities: readonly string[];
  readonly flow: Flow;
  readonly #stream: ChargedStream;
  #session: Holding | undefined;
  #helloBytes = 0;
  #requests: RunningCharge | undefined;
  #output: Holding | undefined;

  constructor(admission: AdmissionControl, stream: ChargedStream, peer: Principal) {
    this.address = peer.address;
    this.identities = peer.identities;
    this.#stream = stream;
    this.flow = admission.flow(this);
  }

  onDelayed(): void {
    this.#stream.onDelayed();
  }

  /** Opens a holding whose revocation ends the stream. The session stays. */
  hold(resource: Resource): Holding {
    const holding = this.flow.hold(resource, () => this.#stream.farewell(overloaded(holding)));
    return holding;
  }

  /** Charges the stream itself. A door's stream is charged to its store and its client. */
  enter(hello: IHello, identities: readonly string[], isDoor: boolean): Refusal | undefined {
    this.identities = identities;
    if (isDoor) {
      this.store = hello.doorRoot || hello.store || undefined;
      const host = identities.find((identity) => identity.startsWith("ip:"));
      if (host !== undefined) this.address = `${host.slice("ip:".length)}:0`;
    }
    const { secret, store, storeId, doorRoot, cluster, region, visitor } = hello;
    const texts = [store, storeId, doorRoot, cluster, region, ...(visitor?.identities ?? [])];
    this.#helloBytes = sessionBytes + secret.byteLength + bytesOfTexts(texts);
    if (visitor !== undefined) this.#helloBytes += callBytes;
    const session = this.hold("sessions");
    this.#session = session;
    return session.take(this.#helloBytes) ? undefined : overloaded(session);
  }

  /** Charges the identities that a door's client has proved since its hello. */
  setIdentities(identities: readonly string[]): void {
    this.#session?.set(this.#helloBytes + bytesOfTexts(identities));
  }

  /** Charges a request until `end`, or returns its refusal. */
  begin(call: MeridianCall, batch: RequestBatch): Refusal | undefined {
    const requests = this.#requests ?? this.#openRequests();
    if (!requests.add(requestBytes + (batch.open === 0 ? batch.bytes : 0))) {
      return overloaded(requests, 50);
    }
    batch.open += 1;
    call.batch = batch;
    return undefined;
  }

  end({ batch }: MeridianCall): void {
    if (batch === undefined) return;
    batch.open -= 1;
    if (this.#requests) this.#requests.bytes -= requestBytes + (batch.open === 0 ? batch.bytes : 0);
  }

  /** Charges the unread output, and returns what answered requests have held. */
  update(outputBytes: number): void {
    if (this.#requests && this.#requests.paidBytes > unchargedBytes) this.#requests.trim();
    if (outputBytes <= unchargedBytes) return this.#output?.set(0);
    const reset = (): void => this.#stream.reset(overloaded(output));
    const output: Holding = (this.#output ??= this.flow.hold("output", reset));
    output.set(outputBytes);
    // The ledger reports a revocation only after this turn, in which more may be queued.
    if (output.size === 0 && !output.hasRoom(0)) reset();
  }

  release(): void {
    this.#session?.release();
    this.#requests?.release();
    this.#output?.release();
  }

  #openRequests(): RunningCharge {
    const onRevoked = (): void => this.#stream.farewell(overloaded(requests));
    const requests = new RunningCharge(this.flow, "requests", onRevoked);
    return (this.#requests = requests);
  }
}

/** The heap of strings that a client has chosen. */
function bytesOfTexts(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + (text === "" ? 0 : identityBytes + 2 * text.length), 0);
}
