import { constants, type Http2Session } from "node:http2";
import type { Clock } from "@meridian/serving";
import {
  type AdmissionControl,
  type Flow,
  type FlowOwner,
  InputAccount,
  OpenStreams,
  readerOf,
  type ReadGate,
  streamsAtFirst,
  StreamWindow,
  WINDOW_BYTES,
} from "@meridian/transport";
import type { CallMeter } from "./call-meter.ts";
import type { Client } from "./client.ts";
import { OpenCalls } from "./open-calls.ts";

/** The state that all ports of a node share. */
export interface PortBounds {
  readonly clock: Clock;
  readonly admission: AdmissionControl;
  /** Whether calls wait for a distant cluster, so that a client needs more of them at once. */
  readonly isFar?: boolean;
}

/** The same, with the gate and the meter of one port. */
export type GatedBounds = PortBounds & { readonly gate: ReadGate; readonly meter: CallMeter };

/**
 * Each stream may buffer a window of unread input, so the stream limit is raised for short calls
 * only where they wait for a distant cluster.
 */
const bounds = { streamsMax: streamsAtFirst, mayGrow: () => false };
const farStreamsMax = 2_000;
/** The memory of an HTTP/2 session, most of it outside the heap. */
const sessionBytes = 24 * 1024;

/** One HTTP/2 connection of an etcd client. */
export class ClientConnection implements FlowOwner, Client {
  readonly address: string;
  readonly certified: string;
  /** The identities authenticated by the client's certificate. */
  readonly identities: readonly string[];
  /** Tracks the connection's incomplete requests. */
  readonly account: InputAccount;
  readonly flow: Flow;
  readonly streams: OpenStreams;
  readonly window: StreamWindow;
  readonly calls: OpenCalls;
  readonly gate: ReadGate;
  /** Closes the connection for lack of memory. The outcomes of its calls stay open. */
  readonly cut: () => void;

  /** `senders` is passed to `StreamWindow`. */
  constructor(
    session: Http2Session,
    client: Client,
    port: GatedBounds,
    senders: Set<StreamWindow>,
  ) {
    const { admission, isFar, clock, gate } = port;
    const reader = readerOf(session);
    gate.add(reader);
    this.gate = gate;
    this.address = client.address;
    this.certified = client.certified;
    this.identities = client.identities;
    this.flow = admission.flow(this);
    this.account = new InputAccount(this.flow);
    this.window = new StreamWindow(session, senders);
    session.setLocalWindowSize(WINDOW_BYTES);
    const mayGrow = (): boolean => this.account.bytes === 0;
    const far = { ...bounds, streamsMax: farStreamsMax, mayGrow, forwarded: () => Infinity };
    this.streams = new OpenStreams(session, isFar ? far : bounds, () => clock.nowMs());
    // Node 20 can corrupt its memory if a session is destroyed in one of its own callbacks.
    this.cut = () =>
      clock.defer(() => session.destroy(undefined, constants.NGHTTP2_ENHANCE_YOUR_CALM));
    this.calls = new OpenCalls(this.flow, this.cut);
    // A client that has leaked loses its largest holding, and not its way in.
    const own = this.calls.holdingOf("sessions");
    own.set(sessionBytes);
    session.once("close", () => {
      own.release();
      this.window.close();
      gate.delete(reader);
      this.flow.close();
    });
  }
}
