import { InputError } from "@meridian/input";
import type { WatchedCertificates } from "@meridian/security";
import { systemClock } from "@meridian/serving";
import { type DenyList, identityOfPem, identityUri } from "@meridian/transport";
import { baseName } from "@meridian/wire/member-name";

import type { NodeConfig } from "../config/node-config.ts";
import { exposedListeners } from "../config/safety/exposure.ts";
import { callerLog } from "../observability/caller-log.ts";
import type { Log } from "../observability/log.ts";
import { RevokedCertificates } from "./revoked-certificates.ts";

/**
 * Loads and watches a node's certificates, or returns undefined if it serves plaintext. Logs a
 * warning if the node is open to other machines (see `isOpen`).
 * @throws {InputError} if a file is unusable, or if the node would have no roles to enforce.
 */
export async function certificatesOf(
  config: NodeConfig,
  log: Log,
  denyList?: DenyList,
): Promise<WatchedCertificates | undefined> {
  const { tls, listen } = config;
  if (isOpen(config)) log.warn({ listen }, halfOpenNotice);
  if (tls === undefined || tls === "off") return undefined;
  const { concernsOf, watchCertificates } = await import("@meridian/security");
  try {
    const watched = watchCertificates(
      { ...tls, needsIdentity: needsIdentity(config) },
      (error) => {
        const message = "failed to reload the certificates; keeping the previous ones";
        log.error({ error: error.message }, message);
      },
      tls.plain === "accept" ? plainCallers(log) : undefined,
    );
    const look = (): void => {
      const concerns = [
        ...concernsOf(tls, watched.current, new Date()),
        ...identityMismatch(config, watched),
      ];
      for (const error of concerns) log.warn({ error }, "the certificates need attention");
    };
    look();
    watched.onRenewal(() => {
      log.info({ certificate: tls.certificate }, "reloaded the certificates");
      look();
    });
    return Object.assign(watched, { denyList });
  } catch (error) {
    throw new InputError((error as Error).message);
  }
}

/**
 * Opens a node's deny list, or returns undefined if the node does not check revocations.
 * @throws {InputError} if the copy on disk is corrupt.
 */
export function revokedOf({ tls, data }: NodeConfig, log: Log): RevokedCertificates | undefined {
  if (typeof tls !== "object") return undefined;
  if (tls.revocations === undefined) return new RevokedCertificates(data, log);
  log.warn(
    {},
    "revoked certificates are accepted until `revocations: ignore` is removed from `tls`",
  );
  return undefined;
}

/**
 * Returns a warning if the certificate was issued to another identity, since peers would reject it.
 */
function identityMismatch({ node, region }: NodeConfig, tls: WatchedCertificates): string[] {
  const identity = identityOfPem(tls.current.certificate, tls);
  if (identity === undefined) return [];
  const isOwn = identity.role === "node" && baseName(identity.name) === baseName(node);
  if (isOwn && identity.region === region) return [];
  const whose = `the certificate was issued to ${identityUri(identity)}`;
  return [`${whose}, but this node is ${node} in ${region}: peers will reject it`];
}

/** Logs plaintext connections, at most once a minute per address. */
function plainCallers(log: Log): (from: string) => void {
  const told = callerLog(log, () => systemClock.nowMs(), "a caller connected without TLS");
  return (from) => told({ from });
}

const halfOpenNotice =
  "this port accepts unauthenticated plain text until `plain: accept` is removed from `tls`";

/** Whether remote callers need no certificate, although the node has TLS. */
export function isOpen(config: NodeConfig): boolean {
  const { tls } = config;
  return typeof tls === "object" && tls.plain === "accept" && exposedListeners(config).length > 0;
}

/** Whether a node refuses the certificates of its CA that have no identity. */
export function needsIdentity({ tls }: Pick<NodeConfig, "tls">): boolean {
  return typeof tls === "object" && tls.allowAll !== true;
}
