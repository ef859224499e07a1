import { ReadGate } from "@meridian/transport";
import type { Duplex } from "node:stream";
import { metricsPage } from "../../metrics-page.ts";
import { loadMethods } from "../protocol/protocol.ts";
import type { Handlers } from "./call.ts";
import { CallMeter } from "./call-meter.ts";
import type { Client } from "./client.ts";
import type { PortBounds } from "./client-connection.ts";
import { Gateway, type Pages } from "./gateway.ts";
import { GrpcServer } from "./grpc.ts";
import { TrafficMeter } from "./traffic-meter.ts";

/** A client connection whose first bytes have not been consumed yet. */
export interface Connection {
  readonly stream: Duplex;
  readonly isHttp2: boolean;
  readonly client: Client;
}

/** Serves gRPC and the JSON gateway on accepted connections. */
export class Protocols {
  readonly #gateway: Gateway;
  readonly #grpc: GrpcServer;
  readonly #traffic = new TrafficMeter();

  constructor(handlers: Handlers, pages: Pages, bounds: PortBounds) {
    const methods = loadMethods();
    const meter = new CallMeter(methods.values(), bounds.clock);
    const port = { ...bounds, meter, gate: new ReadGate(bounds.clock) };
    const gateway = new Gateway(methods, handlers, port, withCalls(pages, meter, this.#traffic));
    this.#gateway = gateway;
    this.#grpc = new GrpcServer(methods, handlers, port, gateway.adoptStream.bind(gateway));
  }

  adopt({ stream, isHttp2, client }: Connection): void {
    if (stream.destroyed) return;
    this.#traffic.add(stream);
    (isHttp2 ? this.#grpc : this.#gateway).adopt(stream, client);
  }

  /** Closes the HTTP/2 connections. Other connections are closed by the owner of their streams. */
  close(): void {
    this.#grpc.close();
  }
}

/** Adds the door's own calls to the metrics of the member that serves it. */
function withCalls(pages: Pages, meter: CallMeter, traffic: TrafficMeter): Pages {
  const { "/metrics": page } = pages;
  if (page === undefined) return pages;
  const metrics: typeof page = async (query) => {
    const answer = await page(query);
    const own = await metricsPage([...meter.families(), ...traffic.families()]);
    return { ...answer, text: answer.text + own.text };
  };
  return { ...pages, "/metrics": metrics };
}
