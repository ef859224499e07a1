import type { Http2Session } from "node:http2";
import { type InputAccount, type InputBudget, OpenStreams } from "@meridian/transport";
import { ConnectionPace, type NodePace } from "./connection-pace.ts";

/** Each stream may hold 64 KiB that the door has not read yet, so brief calls get no more. */
const bounds = { streamsMax: 100_000, mayGrow: () => false };

/** One HTTP/2 connection of an etcd client. */
export class ClientConnection {
  /** Counts its unfinished requests. */
  readonly account: InputAccount;
  readonly pace: ConnectionPace;
  readonly streams: OpenStreams;

  constructor(session: Http2Session, input: InputBudget, node: NodePace) {
    this.account = input.account();
    this.pace = new ConnectionPace(node);
    this.streams = new OpenStreams(session, bounds, () => node.bulk.nowMs());
    session.once("close", () => this.pace.close());
  }
}
