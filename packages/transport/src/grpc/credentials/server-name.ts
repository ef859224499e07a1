import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { identityOfNames } from "../../identity/identity.ts";

/**
 * Why a server's certificate is not valid for the host that was dialed, if it is not. Node.js takes
 * the common name of a certificate without DNS names for a host. That of a user must not count, or
 * a user who is named like a node's host could pose as that node.
 */
export function faultOfServerName(host: string, certificate: PeerCertificate): Error | undefined {
  const { subject, subjectaltname = "" } = certificate;
  const { role = "node" } = identityOfNames(subjectaltname) ?? {};
  const shown = role === "node" ? certificate : { ...certificate, subject: { ...subject, CN: "" } };
  const cause = checkServerIdentity(host, shown);
  if (cause === undefined) return undefined;
  const hosts = subjectaltname
    .split(", ")
    .flatMap((name) => /^(?:DNS|IP Address):(.+)$/.exec(name)?.[1] ?? []);
  const names = hosts.length === 0 ? "no host" : hosts.join(", ");
  const message =
    `the node's certificate is valid for ${names}, not for ${host}; ` +
    `issue one with \`--host ${host}\`, unless DNS leads to the wrong node`;
  return new Error(message, { cause });
}
