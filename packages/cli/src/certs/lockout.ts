import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:tls";

import { addressFor } from "@meridian/admin";
import { parseAddress } from "@meridian/input";
import { type ClientTls, parseIdentity, secureContextOf } from "@meridian/transport";
import { serialTarget } from "@meridian/tree";
import { baseName } from "@meridian/wire/member-name";

import { commandCertificates } from "../connection/certificates.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { askTopology } from "../fleet/fleet.ts";
import { note } from "../output/print.ts";

/** Timeout for a node to present its certificate. */
const handshakeMs = 2_000;

/**
 * Returns an explanation and a remedy if a revocation would lock out the caller or one of the
 * platform's nodes, or undefined otherwise. The platform itself refuses to revoke the caller's own
 * identity.
 */
export async function lockoutBy(
  target: string,
  choice: PlatformChoice,
): Promise<string | undefined> {
  const identity = parseIdentity(target);
  if (identity === undefined) return await lockoutBySerial(target, choice);
  if (identity.role !== "node") return undefined;
  const { nodes } = await askTopology(choice);
  // A machine that lost its data rejoins as `a.2`, with the certificate of `a`.
  const member = nodes.find(({ node }) => {
    return node === identity.name || baseName(node) === identity.name;
  });
  if (member === undefined) return undefined;
  return (
    `${member.node} is a node of the platform and would be locked out: ` +
    "remove it from its cluster first"
  );
}

async function lockoutBySerial(
  target: string,
  choice: PlatformChoice,
): Promise<string | undefined> {
  const tls = commandCertificates();
  if (tls === undefined) return undefined;
  const own = tls.certificate && new X509Certificate(tls.certificate).serialNumber;
  if (own !== undefined && serialTarget(own) === target) {
    return "revoking your own certificate would lock you out: renew it first";
  }
  const { nodes } = await askTopology(choice);
  const { asked: region } = findPlatform(choice);
  const users = await Promise.all(
    nodes.map(async (entry) => {
      try {
        const serial = await serialAt(addressFor(entry, region), tls);
        return serialTarget(serial) === target ? [entry.node] : [];
      } catch (error) {
        note(`cannot determine whether ${entry.node} uses this certificate: ${String(error)}`);
        return [];
      }
    }),
  );
  const names = users.flat().join(", ");
  if (names === "") return undefined;
  return `this certificate is in use at ${names}, which would be locked out: renew it first`;
}

/**
 * Returns the serial number of the certificate that a node presents. Sends nothing after the
 * handshake.
 */
async function serialAt(address: string, tls: ClientTls): Promise<string> {
  const { host = "", port = 0 } = parseAddress(address) ?? {};
  const socket = connect({
    host: host.replace(/^\[|\]$/g, ""),
    port,
    secureContext: secureContextOf(tls),
    ALPNProtocols: ["h2"],
  });
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(handshakeMs) });
    return socket.getPeerCertificate().serialNumber;
  } finally {
    socket.destroy();
  }
}
