import {
  ChangesService,
  CoordinationService,
  DetourService,
  MeridianError,
  PeerService,
  type Encodable,
  type Method,
} from "@meridian/wire";
import { adminCalls, platformCalls } from "../calls/admin-calls.ts";
import type { TransportClock } from "../clock.ts";
import { coordinationCalls, forwardedCalls } from "../calls/coordination-calls.ts";
import { type ByteAcceptor, DetourServer } from "../detours/detour-server.ts";
import { FramedStream } from "../streams/framed-stream.ts";
import { SERVER_LIMITS } from "../limits.ts";
import { peerCalls } from "../peers/peer-calls.ts";
import { PeerInboxes } from "../peers/peer-inbox.ts";
import { internalError, refusalOf } from "../refusal.ts";
import type { PeerMember, Services } from "../service.ts";
import { SnapshotReceiver } from "../snapshots/snapshot-receiver.ts";
import type { Acceptor } from "../streams/stream.ts";
import type { Answer, UnaryCall } from "../calls/unary-call.ts";
import { ByteQueue } from "./byte-queue.ts";
import { MemoryCaller } from "./caller.ts";
import type { ConnectionEnd } from "./connection.ts";
import type { Opening } from "./opening.ts";

const { messageBytesMax } = SERVER_LIMITS;

/** Serves in-process connections in the same way as a gRPC server. */
export class MemoryServer {
  readonly #services: Services;
  readonly #clock: TransportClock;
  readonly #calls: Map<string, UnaryCall>;
  readonly #streams = new Map<string, ByteAcceptor>();
  readonly #inboxes: PeerInboxes;
  readonly #pulses: PeerInboxes;
  readonly #snapshots: SnapshotReceiver;
  readonly #ends = new Set<ConnectionEnd>();

  constructor(services: Services, clock: TransportClock) {
    this.#services = services;
    this.#clock = clock;
    const { coordination, admin, platform, peers = new Map<string, PeerMember>() } = services;
    const calls = [
      ...(coordination === undefined ? [] : coordinationCalls(coordination)),
      ...(admin === undefined ? [] : adminCalls(admin)),
      ...(platform === undefined ? [] : platformCalls(platform)),
      ...peerCalls(peers),
      ...forwardedCalls(coordination?.forwarded),
    ];
    this.#calls = new Map(calls.map((call) => [call.path, call]));
    this.#inboxes = new PeerInboxes(peers);
    this.#pulses = new PeerInboxes(peers);
    this.#snapshots = new SnapshotReceiver(peers, clock);
    this.#serve(CoordinationService.session, coordination?.session);
    this.#serve(ChangesService.follow, services.changes?.follow);
    this.#serve(PeerService.forwardWatch, coordination?.forwarded?.watch);
    this.#serve(PeerService.relay, services.relay);
    if (services.detours) this.#serveDetours(new DetourServer(services.detours, messageBytesMax));
  }

  /** Accepts a connection from the address `from`. */
  accept(end: ConnectionEnd, opening: Opening, from: string): void {
    for (const old of this.#ends) if (old.over) this.#ends.delete(old);
    this.#ends.add(end);
    if (!this.#open(end, opening, from)) {
      end.abort(new MeridianError("UNSUPPORTED", `unknown method ${opening.path}`));
      return;
    }
    if (opening.accepted !== undefined) end.signal(opening.accepted);
  }

  /** Breaks all connections. */
  close(): void {
    const error = new MeridianError("REGION_UNAVAILABLE", "the server was closed");
    for (const end of this.#ends) end.lose(error);
    this.#ends.clear();
  }

  #serve<In, Out>(
    { path, request: incoming, response: outgoing }: Method<In, Out>,
    accept: Acceptor<In, Encodable<Out>> | undefined,
  ): void {
    if (accept === undefined) return;
    const shape = { incoming, outgoing, messageBytesMax, side: "server" } as const;
    this.#streams.set(path, (bytes, caller) => {
      const framed = new FramedStream(bytes, shape);
      framed.receive(accept(framed, caller));
    });
  }

  #serveDetours(detours: DetourServer): void {
    for (const [path, call] of this.#calls) detours.calls.set(path, call);
    for (const [path, accept] of this.#streams) detours.streams.set(path, accept);
    this.#calls.set(DetourService.call.path, detours.call);
    this.#streams.set(DetourService.open.path, detours.open);
  }

  #open(end: ConnectionEnd, opening: Opening, from: string): boolean {
    const { peers } = this.#services;
    const { path, deadlineMs, consumed } = opening;
    const call = this.#calls.get(path);
    const stream = this.#streams.get(path);
    const caller = new MemoryCaller(from, end, this.#clock, deadlineMs);
    if (call !== undefined) answer(end, call, caller);
    else if (stream !== undefined) stream(end, caller);
    else if (path === PeerService.pulse.path && peers !== undefined) {
      this.#hear(end, this.#pulses);
    } else if (path === PeerService.connect.path && peers !== undefined) {
      this.#hear(end, this.#inboxes);
    } else if (path === PeerService.installSnapshot.path && peers !== undefined) {
      install(end, consumed, this.#snapshots);
    } else return false;
    return true;
  }

  #hear(end: ConnectionEnd, inboxes: PeerInboxes): void {
    const inbox = inboxes.add(() => end.abort());
    end.listen({
      received: (bytes) => {
        try {
          inbox.receive(bytes);
        } catch (error) {
          const refusal = refusalOf(error);
          if (refusal === undefined) throw error;
          inbox.close();
          end.abort(refusal);
        }
      },
      ended: () => {
        inbox.close();
        end.end();
      },
    });
  }
}

function answer(end: ConnectionEnd, call: UnaryCall, caller: MemoryCaller): void {
  const reply = (run: Promise<Answer>): void => {
    run.then(
      (bytes) => {
        end.write(Buffer.isBuffer(bytes) ? bytes : Buffer.concat(bytes));
        end.end();
      },
      (error: unknown) => end.abort(refusalOf(error) ?? internalError()),
    );
  };
  end.listen({
    received: (request) => reply(call.answer(request, messageBytesMax, caller)),
    ended: () => undefined,
  });
}

function install(
  end: ConnectionEnd,
  consumed: (() => void) | undefined,
  snapshots: SnapshotReceiver,
): void {
  const chunks = new ByteQueue(() => {
    if (consumed !== undefined) end.signal(consumed);
  });
  end.listen({
    received: (bytes) => chunks.push(bytes),
    ended: (error) => chunks.end(error),
  });
  snapshots.receive(chunks).then(
    (bytes) => {
      end.write(bytes);
      end.end();
    },
    (error: unknown) => end.abort(refusalOf(error) ?? internalError()),
  );
}
