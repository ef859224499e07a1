import { constants, type ServerHttp2Session } from "node:http2";
import { type Flow, freeHolding } from "../../flow.ts";
import type { Holding } from "../../ledger/resources.ts";
import type { CallCharge } from "./call-charge.ts";
import type { CallKind } from "./call-kinds.ts";

/** The memory of an idle HTTP/2 session, with the probe that the SDK keeps open. */
const sessionBytes = 20 * 1024;
/** The vital calls that a connection may have open without a charge. */
const vitalCallsMax = 2;
const vitalMetadataBytesMax = 8 * 1024;
/** The connections that a port keeps although the ledger has no room for them. */
const unpaidMax = 64;

/**
 * What one HTTP/2 connection holds in the ledger. A connection that does not fit stays until newer
 * ones displace it, because it may be that of a node, or of an operator on an offender's host.
 */
export class ConnectionCharge {
  /** The connection's flow. Its holdings are free once the caller has proved to be a node. */
  readonly flow: Flow;
  isOfNode = false;
  readonly #session: ServerHttp2Session;
  readonly #unpaid: Set<ConnectionCharge>;
  #holding: Holding = freeHolding;
  #vitalCalls = 0;

  /** `unpaid` is shared by the connections of a port, and is in order of arrival. */
  constructor(session: ServerHttp2Session, flow: Flow, unpaid: Set<ConnectionCharge>) {
    this.flow = {
      ...flow,
      hold: (resource, onRevoked) => (this.isOfNode ? freeHolding : flow.hold(resource, onRevoked)),
    };
    this.#session = session;
    this.#unpaid = unpaid;
    this.#pay();
    session.once("close", () => {
      this.#release();
      flow.close();
    });
  }

  /** Frees the connection and its later calls. A forwarded call is charged to its caller. */
  asNode(): void {
    this.isOfNode = true;
    this.#release();
  }

  /** Charges a new call, whose metadata takes `bytes`. Returns false if it must be refused. */
  admit(call: CallCharge, kind: CallKind, bytes: number): boolean {
    if (this.#unpaid.has(this) && this.#holding.hasRoom(sessionBytes)) this.#pay();
    if (!kind.isVital || this.#vitalCalls >= vitalCallsMax || bytes > vitalMetadataBytesMax)
      return call.holding.take(kind.bytes + bytes);
    this.#vitalCalls += 1;
    call.onEnd = () => void (this.#vitalCalls -= 1);
    return true;
  }

  /** Closes the connection for a lack of room. Its sessions survive. */
  cut(): void {
    this.#release();
    // Node 20 can corrupt its memory if a session is destroyed in one of its own callbacks.
    setImmediate(() => this.#session.destroy(undefined, constants.NGHTTP2_ENHANCE_YOUR_CALM));
  }

  #pay(): void {
    this.#release();
    if (!this.#holding.take(sessionBytes)) this.#owe();
  }

  #owe(): void {
    this.#unpaid.add(this);
    const [oldest] = this.#unpaid;
    if (this.#unpaid.size > unpaidMax) oldest?.cut();
  }

  /** Leaves an empty holding. */
  #release(): void {
    this.#unpaid.delete(this);
    this.#holding.release();
    this.#holding = this.flow.hold("sessions", () => {
      this.#release();
      this.#owe();
    });
  }
}
