import type { Http2Session } from "node:http2";
import {
  type AdmissionControl,
  type Flow,
  type FlowOwner,
  type InputAccount,
  type InputBudget,
  OpenStreams,
  ownerOfSocket,
} from "@meridian/transport";

/** What all ports of a node share. */
export interface PortBounds {
  /** Counts the requests that are not whole. */
  readonly input: InputBudget;
  readonly admission: AdmissionControl;
}

/** Each stream may hold 64 KiB that the door has not read yet, so brief calls get no more. */
const bounds = { streamsMax: 100_000, mayGrow: () => false };

/** One HTTP/2 connection of an etcd client. */
export class ClientConnection implements FlowOwner {
  readonly address: string;
  /** What the client's certificate proves. */
  readonly identities: readonly string[];
  /** Counts its unfinished requests. */
  readonly account: InputAccount;
  readonly flow: Flow;
  readonly streams: OpenStreams;

  constructor(session: Http2Session, { input, admission }: PortBounds) {
    const { socket } = session;
    this.address = `${socket.remoteAddress ?? ""}:${socket.remotePort ?? 0}`;
    this.identities = ownerOfSocket(socket)?.identities ?? [];
    this.account = input.account();
    this.flow = admission.flow(this);
    this.streams = new OpenStreams(session, bounds, () => performance.now());
    session.once("close", () => this.flow.close());
  }
}
