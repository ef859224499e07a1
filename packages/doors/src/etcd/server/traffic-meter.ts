import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Family } from "@meridian/metrics/family";
import { single } from "../../metrics-page.ts";

/** A connection that another node relays has no counters. */
type Connection = Duplex & Partial<Pick<Socket, "bytesRead" | "bytesWritten">>;

/** Sums the bytes of a door's connections. Their sockets count them, so a request costs nothing. */
export class TrafficMeter {
  readonly #total = { received: 0, sent: 0 };
  /** What the total includes of each open connection. */
  readonly #open = new Map<Connection, { received: number; sent: number }>();

  add(connection: Connection): void {
    this.#collect(connection);
    connection.once("close", () => {
      this.#collect(connection);
      this.#open.delete(connection);
    });
  }

  /** The metrics of the bytes so far. */
  families(): readonly Family[] {
    for (const connection of this.#open.keys()) this.#collect(connection);
    return Object.entries(this.#total).map(([direction, bytes]) => {
      const name = `etcd_network_client_grpc_${direction}_bytes_total`;
      return single(name, `Bytes ${direction} on the connections of clients.`, bytes);
    });
  }

  #collect(connection: Connection): void {
    const before = this.#open.get(connection) ?? { received: 0, sent: 0 };
    const { bytesRead: received = 0, bytesWritten: sent = 0 } = connection;
    // A socket that closes takes back what it has not sent, and a counter must never fall.
    this.#total.received += Math.max(0, received - before.received);
    this.#total.sent += Math.max(0, sent - before.sent);
    this.#open.set(connection, { received, sent });
  }
}
