import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:tls";
import { parseAddress } from "@meridian/input";
import { type ClientTls, secureContextOf } from "@meridian/transport";

/** Timeout for a node to present its certificate. */
const handshakeMs = 2_000;

/** Returns the serial number of the certificate that a node presents. */
export async function serialAt(address: string, tls: ClientTls): Promise<string> {
  return new X509Certificate(await certificateAt(address, tls)).serialNumber;
}

/** Returns the certificate that a node presents, in DER. Sends nothing after the handshake. */
export async function certificateAt(address: string, tls: ClientTls): Promise<Buffer> {
  const { host = "", port = 0 } = parseAddress(address) ?? {};
  const socket = connect({
    host: host.replace(/^\[|\]$/g, ""),
    port,
    secureContext: secureContextOf(tls),
    ALPNProtocols: ["h2"],
  });
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(handshakeMs) });
    const { raw } = socket.getPeerCertificate();
    // The node has yet to read the end of the handshake, and would audit a reset as a refusal.
    socket.on("error", () => undefined).setTimeout(handshakeMs, () => socket.destroy());
    socket.resume().end().unref();
    return raw;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}
