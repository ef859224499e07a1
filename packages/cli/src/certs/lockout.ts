import { X509Certificate } from "node:crypto";

import { addressFor, lockoutByName, lockoutBySerial } from "@meridian/admin";
import { serialAt } from "@meridian/security";
import { parseIdentity } from "@meridian/transport";
import { serialTarget } from "@meridian/tree";

import { commandCertificates } from "../connection/certificates.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { askTopology } from "../fleet/fleet.ts";
import { note } from "../output/print.ts";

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
  if (identity === undefined) return await lockoutByCertificate(target, choice);
  if (identity.role !== "node") return undefined;
  return lockoutByName(identity.name, (await askTopology(choice)).nodes);
}

async function lockoutByCertificate(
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
  return await lockoutBySerial(target, nodes, {
    serialOf: (node) => serialAt(addressFor(node, region), tls),
    onUnchecked(node, error) {
      note(`cannot determine whether ${node} uses this certificate: ${String(error)}`);
    },
  });
}
