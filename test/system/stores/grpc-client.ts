import type { ClientHttp2Session, IncomingHttpHeaders } from "node:http2";
import { loadMethods, type Method } from "@meridian/doors/etcd-protocol";

import { patienceMs, settlesWithin, until } from "../support/condition.ts";

/** A message as plain values. Bytes are text, and revisions have the form `#12`. */
export type Message = Record<string, unknown>;

/** The methods in the door's proto files, by name. Of the health service, it has only `Check`. */
export const methods = new Map(
  [...loadMethods()]
    .filter(([path]) => !/Health\/(Watch|List)$/.test(path))
    .map(([path, it]) => [path.split("/")[2], it]),
);

/** Opens a gRPC call. A refusal is a message with an `error`. */
export function openCall(session: ClientHttp2Session, name: string, token = "") {
  const { path, request, response } = methods.get(name) as Method;
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const stream = session.request({ ...head, te: "trailers", ...(token && { token }) });
  const messages: Message[] = [];
  const onStatus = ({ "grpc-message": text }: IncomingHttpHeaders): void => {
    if (text) messages.push({ error: decodeURIComponent(String(text)) });
  };
  let unread = Buffer.alloc(0);
  stream.on("response", onStatus).on("trailers", onStatus);
  stream.on("error", ({ message }: Error) => messages.push({ error: message }));
  stream.on("data", (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= 5 && unread.length >= 5 + unread.readUInt32BE(1)) {
      const end = 5 + unread.readUInt32BE(1);
      const message = response.decode(unread.subarray(5, end));
      const plain = response.toObject(message, { longs: String, enums: String, bytes: String });
      messages.push(converted(response, plain, fromWire));
      unread = unread.subarray(end);
    }
  });
  return {
    send(message: object): void {
      const value = converted(request, message, toWire);
      const body = request.encode(request.fromObject(value)).finish();
      const prefix = Buffer.alloc(5);
      prefix.writeUInt32BE(body.length, 1);
      stream.write(Buffer.concat([prefix, body]));
    },
    /** Returns the messages so far, once they contain a text. */
    upTo: (text: string) =>
      until(`${name} says ${text}`, 5_000, () =>
        JSON.stringify(messages).includes(text) ? messages : undefined,
      ),
    /** Ends the requests, and returns all messages. */
    async end() {
      const closed = new Promise((resolve) => stream.end().once("close", resolve));
      if (!(await settlesWithin(closed, patienceMs(20_000)))) throw new Error(`${name} hangs`);
      return messages;
    },
    [Symbol.dispose]: () => stream.close(),
  };
}

function fromWire(value: string, { name, type }: { name: string; type: string }): string {
  if (/^((create_|mod_)?revision|rev)$/.test(name)) return `#${value}`;
  return type === "bytes" ? atob(value) : value;
}

const toWire: typeof fromWire = (value, { name, type }) => {
  if (/rev(ision)?$/.test(name)) return value.replace("#", "");
  return type === "bytes" ? btoa(value) : value;
};

function converted(type: Method["request"], message: object, leaf: typeof fromWire): Message {
  const fields = type.fieldsArray.filter(({ name }) => name in message);
  const entries = fields.map((field) => {
    const [inner, value] = [field.resolvedType, (message as Message)[field.name]];
    const one = (it: unknown) =>
      inner && "fields" in inner ? converted(inner, it as object, leaf) : leaf(it as string, field);
    return [field.name, Array.isArray(value) ? value.map(one) : one(value)];
  });
  return Object.fromEntries(entries) as Message;
}
