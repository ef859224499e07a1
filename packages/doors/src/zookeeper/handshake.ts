import { randomBytes } from "node:crypto";
import type { Encodable, IHello, IWelcome } from "@meridian/wire";
import { JuteReader } from "./jute/reader.ts";
import { JuteWriter } from "./jute/writer.ts";
import { connectRequest, type ConnectResponse, connectResponse } from "./protocol/record.ts";
import { isForeignSession, sessionIdOf } from "./session-id.ts";

/** A client's connect request. */
export interface Greeting {
  /** The hello to send to the node; undefined if the session cannot belong to this platform. */
  readonly hello: (Encodable<IHello> & { readonly secret: Uint8Array }) | undefined;
  /** Whether the client's session was opened on a platform with a different id. */
  readonly isForeign: boolean;
  /** The last zxid that the client has seen. It must not be served older state. */
  readonly lastZxidSeen: number;
  /**
   * Whether the request includes the read-only flag. Since 3.4, clients state whether they accept a
   * read-only server, and the response states whether this server is read-only.
   */
  readonly knowsReadOnly: boolean;
  /** Whether the client accepts a read-only server, which has no quorum. */
  readonly takesReadOnly: boolean;
}

const passwordBytes = 16;
const sessionBits = 52;

/**
 * Reads the first packet of a connection. The secret of a new session begins with `mark`.
 * @throws {JuteError}
 */
export function readGreeting(
  packet: Buffer,
  nowMs: number,
  mark: Uint8Array,
  platform: string = "",
  secretBytes: (count: number) => Uint8Array = randomBytes,
): Greeting {
  const from = new JuteReader(packet);
  const { lastZxidSeen, timeoutMs, sessionId, password } = connectRequest.read(from);
  const knowsReadOnly = from.left > 0;
  const takesReadOnly = knowsReadOnly && from.bool();
  const isNew = sessionId === 0;
  const isKnown = sessionId > 0 && sessionId <= 2 ** sessionBits;
  const secret = isNew ? newSecret(mark, secretBytes) : Buffer.from(password);
  const hello = {
    sessionId: isNew ? sessionIdOf(secret, platform) : sessionId,
    secret,
    timeoutMs: Math.max(0, timeoutMs),
    create: isNew,
    // ZooKeeper clients do not number their connections, so the node does. A stored session may
    // have a number that is a time, so a resumed one starts from there.
    takesOver: true,
    attachment: isNew ? 1 : nowMs,
  };
  const isSound = isNew || (isKnown && password.byteLength === passwordBytes);
  const isForeign = !isNew && isSound && isForeignSession(sessionId, secret, platform);
  const wants = { lastZxidSeen, knowsReadOnly, takesReadOnly };
  return { hello: isSound ? hello : undefined, isForeign, ...wants };
}

/** The response to a client whose session is open. `isReadOnly` means that there is no quorum. */
export function accepted(
  greeting: Greeting,
  { sessionId, timeoutMs }: IWelcome,
  isReadOnly: boolean = false,
): Buffer {
  const password = greeting.hello?.secret ?? Buffer.alloc(passwordBytes);
  return response({ protocolVersion: 0, timeoutMs, sessionId, password }, greeting, isReadOnly);
}

/** The response to a client whose session has ended. The client must open a new one explicitly. */
export function expired(greeting: Greeting): Buffer {
  const password = Buffer.alloc(passwordBytes);
  return response({ protocolVersion: 0, timeoutMs: 0, sessionId: 0, password }, greeting);
}

function response(
  value: ConnectResponse,
  { knowsReadOnly }: Greeting,
  isReadOnly: boolean = false,
): Buffer {
  const to = new JuteWriter();
  connectResponse.write(to, value);
  if (knowsReadOnly) to.bool(isReadOnly);
  return to.packet();
}

function newSecret(mark: Uint8Array, secretBytes: (count: number) => Uint8Array): Buffer {
  return Buffer.concat([mark, secretBytes(passwordBytes - mark.byteLength)]);
}
