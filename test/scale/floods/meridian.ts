import { connect, type Meridian } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { ClientFrame, CoordinationService } from "@meridian/wire";
import {
  type Floods,
  largeBytes,
  largeKey,
  linger,
  queuedWrites,
  root,
  shortSession,
  times,
  unreadAnswers,
} from "./flood.ts";
import { openStreams, unfinishedMessage } from "./grpc-streams.ts";

const region = "local";
const hello = { knowsGroups: true, sessionId: 0, secret: new Uint8Array(0), region };
const sessionPath = CoordinationService.session.path;
const path = root + largeKey;
/** A session allows at most 16,000 outstanding requests, so the reads use several sessions. */
const readingSessions = 4;

/** Floods that use Meridian's native protocol. */
export const meridianFloods: Floods = {
  async watches(address, count) {
    const client = await readerAt(address);
    return times(count, (at) => client.watch(`${root}/${at}`).ready);
  },

  async reads(address, count) {
    const first = await readerAt(address);
    return times(readingSessions, () => first.sibling()).flatMap((client) =>
      times(count / readingSessions, () => client.exists(root, { consistency: "strict" })),
    );
  },

  "half-sent"(address, count) {
    const bytes = unfinishedMessage(4 * largeBytes);
    for (const stream of openStreams(address, sessionPath, count)) {
      stream.send(ClientFrame.encode({ hello }));
      stream.sendPart(bytes);
    }
    return linger();
  },

  unread(address, count) {
    const requests = times(unreadAnswers, (at) => ({ id: at + 1, get: { path } }));
    for (const stream of times(count, () => openStreams(address, sessionPath, 1)).flat()) {
      stream.pause();
      stream.send(ClientFrame.encode({ hello, requests }));
    }
    return linger();
  },

  async "large-reads"(address, count) {
    const client = await readerAt(address);
    return times(count, () => client.get(path).then(() => undefined));
  },

  async "large-writes"(address, count) {
    const client = await clientOf(address);
    const data = new Uint8Array(largeBytes).fill(1);
    return times(count, () => client.set(path, data));
  },

  async "large-writers"(address, count) {
    const clients = await Promise.all(times(count, () => clientOf(address)));
    const data = new Uint8Array(largeBytes).fill(1);
    return clients.map((client) => client.set(path, data));
  },

  async "large-queues"(address, count) {
    const clients = await Promise.all(times(count, () => clientOf(address)));
    const data = new Uint8Array(largeBytes).fill(1);
    return clients.flatMap((client) => times(queuedWrites, () => client.set(path, data)));
  },

  async "short-sessions"(address, count) {
    const holding = async (at: number): Promise<Meridian> => {
      const client = await clientOf(address, shortSession.timeoutMs);
      await client.create(`${root}/holder-${at}`, "", { ephemeral: true });
      return client;
    };
    const clients = await Promise.all(times(count, holding));
    const data = new Uint8Array(largeBytes).fill(1);
    return clients.map(async (client, at) => {
      const writes = times(shortSession.writes, () => client.set(path, data));
      await Promise.allSettled(writes);
      // This fails with SESSION_EXPIRED if the session was lost in the meantime.
      await client.delete(`${root}/holder-${at}`);
      await Promise.all(writes);
    });
  },
};

/** Returns a client that reads from this node. Clients pick nodes at random, so it retries. */
async function readerAt(address: string): Promise<Meridian> {
  const { node } = await openChannel(address).status();
  for (;;) {
    const client = await clientOf(address);
    if ((await client.get(root)).receipt.servedBy.node === node) return client;
    await client.close();
  }
}

function clientOf(address: string, sessionTimeoutMs = 20_000): Promise<Meridian> {
  return connect({
    endpoints: [address],
    region,
    sessionTimeoutMs,
    deadlineMs: 120_000,
    limits: { outstandingBytesMax: 1e9 },
  });
}
