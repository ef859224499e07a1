import { constants } from "node:http2";
import grpc, {
  type ServerReadableStream,
  type StatusObject,
  type UntypedServiceImplementation,
  type sendUnaryData,
} from "@grpc/grpc-js";
import { BytePool, PeerGoodbye } from "@meridian/wire";
import { machineClock } from "../clock.ts";
import { PeerInboxes } from "../peers/peer-inbox.ts";
import { internalError, refusalOf } from "../refusal.ts";
import type { PeerMember } from "../service.ts";
import { SnapshotReceiver } from "../snapshots/snapshot-receiver.ts";
import { ForeignPeerError } from "../peers/foreign-peer.ts";
import { reportForeignPeer } from "./admission/foreign-peers.ts";
import { identityOfCall } from "./guarded-handlers.ts";
import { resetCall, serverInternals } from "./internals.ts";
import { type MessageEvents, MessageStream } from "./message-stream.ts";
import type { Serving } from "./serving.ts";
import { faultStatus, statusOf } from "./status.ts";

/** A stream from a peer, as grpc-js passes it to the handler. */
type PeerCall = ServerReadableStream<Buffer, Buffer>;

const { FAILED_PRECONDITION } = grpc.status;

/** Reports the error of a call if it needs an operator's attention, and creates its status. */
type Refuse = (call: object, error: unknown) => Partial<StatusObject>;

/**
 * The handlers of the Peer service. They look up the target member for each new stream.
 * `messageBytesMax` is the maximum message size, and `onRefusal` is called for rejected foreign
 * peers.
 */
export function peerHandlers(
  members: ReadonlyMap<string, PeerMember>,
  { messageBytesMax, onRefusal }: Pick<Serving, "messageBytesMax" | "onRefusal">,
): UntypedServiceImplementation {
  const refuse = (call: object, error: unknown): Partial<StatusObject> => {
    reportForeignPeer(call, error, onRefusal);
    return refusal(error);
  };
  const inboxes = new PeerInboxes(members);
  const pulses = new PeerInboxes(members);
  const snapshots = new SnapshotReceiver(members, machineClock);
  return {
    connect: (call: PeerCall, callback: sendUnaryData<Buffer>) => {
      connect(call, callback, inboxes, { messageBytesMax, refuse });
    },
    pulse: (call: PeerCall, callback: sendUnaryData<Buffer>) => {
      connect(call, callback, pulses, { messageBytesMax, refuse });
    },
    installSnapshot: (call: PeerCall, callback: sendUnaryData<Buffer>) => {
      void installSnapshot(call, callback, snapshots, refuse);
    },
  };
}

async function installSnapshot(
  call: PeerCall,
  callback: sendUnaryData<Buffer>,
  snapshots: SnapshotReceiver,
  refuse: Refuse,
): Promise<void> {
  let answer: Buffer;
  try {
    answer = await snapshots.receive(call, identityOfCall(call));
  } catch (error) {
    callback(refuse(call, error));
    return;
  }
  callback(null, answer);
}

function connect(
  call: PeerCall,
  callback: sendUnaryData<Buffer>,
  inboxes: PeerInboxes,
  { messageBytesMax, refuse }: { readonly messageBytesMax: number; readonly refuse: Refuse },
): void {
  const inbox = inboxes.add(() => resetCall(call, constants.NGHTTP2_CANCEL), identityOfCall(call));
  const { stream } = serverInternals(call);
  let over = false;
  const close = (status: Partial<StatusObject>): void => {
    over = true;
    inbox.close();
    callback(status);
  };
  const events: MessageEvents = {
    received: (bytes) => {
      if (over) return;
      try {
        inbox.receive(bytes);
      } catch (error) {
        if (refusalOf(error) === undefined) throw error;
        close(refuse(call, error));
      }
    },
    refused: (why) => close(faultStatus(why, messageBytesMax)),
    drained: () => undefined,
  };
  // The entries of the log are slices of these messages, and outlive the clients' requests.
  const messages = new MessageStream(stream, messageBytesMax, events, new BytePool());
  stream.once("end", () => {
    if (!over) callback(null, PeerGoodbye.encode({}));
    over = true;
  });
  call.once("cancelled", () => {
    over = true;
    inbox.close();
  });
  messages.read();
}

/**
 * The status of a refusal. A foreign peer receives FAILED_PRECONDITION, because the problem is its
 * configuration, not a missing permission.
 */
function refusal(error: unknown): Partial<StatusObject> {
  const found = statusOf(refusalOf(error) ?? internalError());
  return error instanceof ForeignPeerError ? { ...found, code: FAILED_PRECONDITION } : found;
}
