import { librarySaysUnsent, withoutConnection } from "../calls/unsent-calls.ts";

/** Readable descriptions of a connection's system errors. */
const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  EHOSTUNREACH: "no route to host",
  ENETUNREACH: "network is unreachable",
  ETIMEDOUT: "connection timed out",
};

/**
 * Client error messages for a node with an unusable certificate or port, keyed by the error text
 * from OpenSSL or Node.js.
 */
const handshakeReasons: readonly (readonly [RegExp, string])[] = [
  [
    /certificate has expired/,
    "the node's certificate has expired; replace it with `meridian certs renew`",
  ],
  [
    /certificate is not yet valid/,
    "the node's certificate is not valid yet; compare the clocks of both machines",
  ],
  [
    /self-signed certificate|unable to (?:verify|get) .*certificate|certificate signature failure/,
    "the node's certificate is signed by a CA that this client does " +
      "not trust; pass its root certificate as `authority`",
  ],
  [
    /wrong version number|packet length too long|ERR_SSL_(?:WRONG|PACKET)/,
    "the client uses TLS, but the node uses plain text; set `tls` on " +
      "the node, or remove the client's certificates",
  ],
  [
    /Last error: Failed to connect/,
    "the server closed the connection: it requires certificates, or is not a Meridian node",
  ],
  [/Last error: (?:Error: )?Protocol error/, "the server is not a Meridian node"],
];

/**
 * Explains why a call failed, without grpc-js's internal terminology. A server's own message is
 * left unchanged.
 */
export function inPlainWords(details: string, dnsTrouble = ""): string {
  if (details.startsWith("No connection established")) {
    const [, note] = /Resolution note: (.+)$/.exec(details) ?? [];
    return unconnected(details) + (note ? ` (its last known address; ${note})` : "");
  }
  const [, name, trouble = "the host name does not resolve"] =
    /^Name resolution failed for target (?:dns:)?(\S+)(?: \((.+)\))?/.exec(details) ?? [];
  if (name !== undefined) return `${withoutConnection} to ${name}: ${trouble}`;
  if (librarySaysUnsent(details)) return `${withoutConnection}: ${dnsTrouble || details}`;
  if (details.startsWith("Deadline exceeded")) return "no response before the deadline";
  if (/^(The server does not implement the method|unknown (service|method)) /.test(details)) {
    return "the server is not a Meridian node, or runs an earlier release";
  }
  return isLost.test(details) ? "the connection was lost" : details;
}

function unconnected(details: string): string {
  const [, code = "", address = ""] = /connect (E[A-Z]+) (\S+?)\.?(?:\s|$)/.exec(details) ?? [];
  if (address !== "") {
    return `${withoutConnection} to ${address}: ${reasons[code] ?? "it cannot be reached"}`;
  }
  const [, reason] = handshakeReasons.find(([pattern]) => pattern.test(details)) ?? [];
  if (reason !== undefined) return `${withoutConnection}: ${reason}`;
  // The last part describes, for example, a problem with a certificate.
  const [, last = ""] =
    /Last error: (?:Error: )?(.+?)\.?(?: Resolution note:|$)/.exec(details) ?? [];
  return last === "" ? withoutConnection : `${withoutConnection}: ${last}`;
}

const isLost = /^(Connection dropped|Received RST_STREAM|Stream removed|read E)/;
