import type grpc from "@grpc/grpc-js";
import type { ClientWritableStream } from "@grpc/grpc-js";
import {
  MeridianError,
  PeerFrame,
  PeerService,
  SnapshotChunk,
  SnapshotInstalled,
  type Encodable,
  type IPeerFrame,
  type IPeerHello,
  type ISnapshotInstalled,
} from "@meridian/wire";
import {
  noConnection,
  noSnapshotConnection,
  type PeerConnection,
  type PeerConnectionEvents,
  type PeerConnector,
  type SnapshotConnection,
  UNKNOWN_ADDRESS,
} from "../peers/peer-connector.ts";
import type { Neighbours } from "../peers/neighbours.ts";
import type { PeerLimits } from "../peers/peer-link.ts";
import { newClient, type RenewedTls, type Tls } from "./credentials/certificates.ts";
import { clientOptions, type Keepalive, WINDOW_BYTES } from "./client-options.ts";
import { GrpcConnector } from "./channel.ts";
import { ClientLife } from "./client-life.ts";
import { ClientWriter } from "./client-writer.ts";
import { PATIENT_CONNECT_MS, whenConnected } from "./connecting.ts";
import { asIs } from "./definition.ts";
import { framed } from "./message-stream.ts";
import { dnsTroubleWith } from "../names/name-resolver.ts";
import { errorOfStatus } from "./status.ts";

/** Timeouts for connections to peers. */
export interface PeerConnecting extends Keepalive {
  /** The connection timeout. */
  readonly connectMs: number;
}

/** Default timeouts for a peer transport over gRPC. */
export const PEER_CONNECTING: PeerConnecting = {
  connectMs: 3000,
  keepaliveMs: 2000,
  keepaliveTimeoutMs: 2000,
};

/** Opens a separate connection for every stream, so that a snapshot cannot delay heartbeats. */
export class GrpcPeerConnector implements PeerConnector {
  readonly #resolve: (node: string) => string | undefined;
  readonly #limits: PeerLimits & PeerConnecting;
  readonly #tls: Tls | RenewedTls | undefined;
  readonly #onSent: (peer: string, bytes: number) => void;
  readonly #neighbours: Neighbours | undefined;
  /**
   * The connections of calls that timed out, by address, for the next call. A busy peer would find
   * a new handshake at the end of its queue each time, and never answer in time.
   */
  readonly #late = new Map<string, GrpcConnector>();

  /**
   * `onSent` is called with the size of each frame and each snapshot part. Frames to `neighbours`
   * bypass the network.
   */
  constructor(
    resolve: (node: string) => string | undefined,
    limits: PeerLimits & PeerConnecting,
    tls: Tls | RenewedTls | undefined,
    onSent: (peer: string, bytes: number) => void = () => {},
    neighbours?: Neighbours,
  ) {
    this.#neighbours = neighbours;
    this.#onSent = onSent;
    this.#resolve = resolve;
    this.#limits = limits;
    this.#tls = tls;
  }

  connect(hello: IPeerHello, events: PeerConnectionEvents, isPulse = false): PeerConnection {
    const address = isPulse ? undefined : this.#resolve(hello.to);
    const near = address && this.#neighbours?.connect(address, hello, events);
    if (near) return near;
    const client = this.#client(hello.to);
    if (client !== undefined)
      return new GrpcPeerConnection(client, hello, events, {
        ...this.#limits,
        isPulse,
        dnsTrouble: () => dnsTroubleWith(this.#resolve(hello.to) ?? ""),
        onSent: (bytes) => this.#onSent(hello.to, bytes),
      });
    setImmediate(() => events.failed(new Error(UNKNOWN_ADDRESS)));
    return noConnection;
  }

  async call(to: string, path: string, request: Buffer, deadlineMs: number): Promise<Buffer> {
    const address = this.#resolve(to);
    if (address === undefined) throw new MeridianError("REGION_UNAVAILABLE", UNKNOWN_ADDRESS);
    const connector = this.#late.get(address) ?? this.#newConnector(address);
    this.#late.delete(address);
    try {
      return await connector.call(path, request, { deadlineMs, signal: undefined, once: false });
    } catch (error) {
      const isLate = error instanceof MeridianError && error.code === "DEADLINE";
      if (isLate && !this.#late.has(address)) this.#keep(address, connector);
      throw error;
    } finally {
      if (this.#late.get(address) !== connector) connector.close();
    }
  }

  #newConnector(address: string): GrpcConnector {
    const { messageBytesMax } = this.#limits;
    return new GrpcConnector(
      () => newClient(address, this.#tls, clientOptions(messageBytesMax)),
      { address, connectMs: PATIENT_CONNECT_MS, messageBytesMax },
      new ClientLife(this.#limits, WINDOW_BYTES),
    );
  }

  #keep(address: string, connector: GrpcConnector): void {
    this.#late.set(address, connector);
    setTimeout(() => {
      if (this.#late.get(address) !== connector) return;
      this.#late.delete(address);
      connector.close();
    }, PATIENT_CONNECT_MS).unref();
  }

  openSnapshot(hello: IPeerHello): SnapshotConnection {
    const client = this.#client(hello.to);
    if (client === undefined) return noSnapshotConnection();
    const { call, answer } = callOf(client);
    new ClientLife(this.#limits, WINDOW_BYTES).begun(call);
    const writer = new ClientWriter(call);
    return {
      answer,
      send: (chunk) =>
        new Promise((resolve) => {
          const { parts, byteLength } = framed(SnapshotChunk, chunk);
          this.#onSent(hello.to, byteLength);
          writer.write(parts, resolve);
        }),
      end: () => call.end(),
      close: () => {
        call.cancel();
        client.close();
      },
    };
  }

  #client(node: string): grpc.Client | undefined {
    const address = this.#resolve(node);
    if (address === undefined) return undefined;
    const options = clientOptions(this.#limits.messageBytesMax);
    return newClient(address, this.#tls, options);
  }
}

class GrpcPeerConnection implements PeerConnection {
  readonly #client: grpc.Client;
  readonly #events: PeerConnectionEvents;
  readonly #life: ClientLife;
  readonly #path: string;
  #stream:
    | { readonly call: ClientWritableStream<Buffer>; readonly writer: ClientWriter }
    | undefined;
  readonly #onSent: (bytes: number) => void;
  #over = false;

  constructor(
    client: grpc.Client,
    hello: IPeerHello,
    events: PeerConnectionEvents,
    connecting: PeerConnecting & {
      readonly isPulse: boolean;
      readonly dnsTrouble: () => string;
      readonly onSent: (bytes: number) => void;
    },
  ) {
    this.#onSent = connecting.onSent;
    this.#path = (connecting.isPulse ? PeerService.pulse : PeerService.connect).path;
    this.#life = new ClientLife(connecting, WINDOW_BYTES);
    this.#client = client;
    this.#events = events;
    // Without a timeout, connecting to an address that drops packets would take minutes.
    whenConnected(client, connecting.connectMs, (outcome) => {
      if (this.#over) return;
      if (outcome === "connected") return this.#open(hello);
      const causes = [outcome, connecting.dnsTrouble()].filter(Boolean).join(", and ");
      this.#fail(new Error(`no connection: ${causes}`), outcome === "unreachable");
    });
  }

  get bufferedBytes(): number {
    return this.#stream?.writer.bufferedBytes ?? 0;
  }

  send(frame: Encodable<IPeerFrame>): void {
    if (this.#over) return;
    const { parts, byteLength } = framed(PeerFrame, frame);
    this.#onSent(byteLength);
    this.#stream?.writer.write(parts);
  }

  close(): void {
    this.#over = true;
    this.#stream?.call.cancel();
    this.#client.close();
  }

  #open(hello: IPeerHello): void {
    const call = this.#client.makeClientStreamRequest(this.#path, asIs, asIs, (error) => {
      const ended = new Error("the peer ended the stream");
      this.#fail(error === null ? ended : errorOfStatus(error));
    });
    this.#life.begun(call);
    this.#stream = { call, writer: new ClientWriter(call) };
    this.send({ hello });
    this.#events.opened();
  }

  #fail(error: Error, isRefused = false): void {
    if (this.#over) return;
    this.#over = true;
    this.#events.failed(error, isRefused);
  }
}

function callOf(client: grpc.Client): {
  readonly call: ClientWritableStream<Buffer>;
  readonly answer: Promise<ISnapshotInstalled>;
} {
  let settle: (error: Error | null, answer?: Buffer) => void = () => undefined;
  const answer = new Promise<ISnapshotInstalled>((resolve, reject) => {
    settle = (error, bytes) => {
      if (error === null && bytes !== undefined) resolve(SnapshotInstalled.decode(bytes));
      else reject(error ?? new Error("no response"));
    };
  });
  const { path } = PeerService.installSnapshot;
  const call = client.makeClientStreamRequest(path, asIs, asIs, (error, bytes?: Buffer) => {
    settle(error, bytes);
  });
  return { call, answer };
}
