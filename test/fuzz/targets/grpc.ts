import { deepStrictEqual } from "node:assert";
import { EventEmitter } from "node:events";
import type { Http2Stream } from "node:http2";
import { gzipSync } from "node:zlib";
import { decodeRequest, encode, EtcdError, FrameReader, fromJson } from "@meridian/doors/parsers";
import { decodeBounded, frameOf, MessageStream } from "@meridian/transport/parsers";
import { ClientFrame, clientFramePortions, WireError } from "@meridian/wire";
import { chunksOf, refused, type Target } from "../target.ts";
import { etcdRequests, forward, methodOf } from "./etcd-requests.ts";

const bytesMax = 2 * 2 ** 20;

/**
 * gRPC's framing and messages, at the etcd door and the native port. An input is a byte for etcd's
 * method, and bytes that are read both as a stream of messages and as one message.
 */
export function grpc(): Target {
  const messages = etcdRequests.map(([{ request: type }, request]) => {
    return encode(type, fromJson(type, JSON.stringify(request)));
  });
  const create = { path: "/a/é", data: Buffer.from("data") };
  const requests = [{ id: 1, get: { path: "/a" } }, { multi: { operations: [{ create }] } }];
  messages.push(ClientFrame.encode({ hello: { sessionId: 2 ** 40 }, requests }));
  const samples = messages.flatMap((message, at) => {
    const frames = [frameOf(message), frameOf(gzipSync(message)).fill(1, 0, 1)];
    return [[message], frames].map((parts) => Buffer.concat([Buffer.of(at), ...parts]));
  });
  const words = ["0000000000", "1200", "0a00", "7b", "7c", "ffffffffffffffffff01", "80"];
  return { samples, words: words.map((hex) => Buffer.from(hex, "hex")), bytesMax, parse };
}

function parse(input: Buffer): boolean {
  const bytes = input.subarray(1);
  const messages = atDoor([bytes]);
  deepStrictEqual(atDoor(chunksOf(bytes)), messages, "chunks change the door's messages");
  deepStrictEqual(atNode(chunksOf(bytes)), atNode([bytes]), "chunks change the node's messages");
  const method = methodOf(input);
  const results = [bytes, ...(messages ?? [])].flatMap((message) => [
    accepts(EtcdError, () => forward(method, decodeRequest(method.request, message))),
    accepts(WireError, () => {
      for (const portion of clientFramePortions(message) ?? [message])
        decodeBounded(portion, ClientFrame, bytesMax, {});
    }),
  ]);
  return results.includes(true);
}

function accepts(refusal: new (...all: never[]) => Error, work: () => void): boolean {
  try {
    work();
    return true;
  } catch (error) {
    return refused(error, error instanceof refusal);
  }
}

/** A port takes each message in a turn of its own, so the first few stand for all. */
const messagesMax = 20;

function atDoor(chunks: readonly Buffer[]): readonly Buffer[] | undefined {
  const reader = new FrameReader(bytesMax, "gzip");
  let messages: readonly Buffer[] | undefined;
  accepts(EtcdError, () => {
    const sent = chunks.flatMap((chunk) => reader.add(chunk)).slice(0, messagesMax);
    messages = sent.map((it) => (reader.compressed?.has(it) ? reader.decompress(it) : it));
  });
  return messages;
}

function atNode(chunks: readonly Buffer[]): readonly unknown[] {
  const stream = Object.assign(new EventEmitter(), { resume: () => undefined });
  const found: unknown[] = [];
  const note = (event: unknown): void => {
    if (found.length < messagesMax) found.push(event);
  };
  const events = { received: note, compressed: note, refused: note, drained: () => undefined };
  new MessageStream(stream as unknown as Http2Stream, bytesMax, events).read();
  for (const chunk of chunks) stream.emit("data", chunk);
  stream.emit("close");
  return found;
}
