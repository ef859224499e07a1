import { isIPv6, SocketAddress } from "node:net";

import type { AccessEntry } from "@meridian/client";

/** Length of a SHA-1 in base64. */
const digestLength = 28;
/** RFC 2253 as Java writes it, where Node's text differs: an OID, a street, or several values. */
const javaOnlyName = /(?:^|,)(?:\d[\d.]*|STREET)=|(?<!\\)\+/;

/** Why entries of a ZooKeeper's ACL match no client of a door, or only with a setting. */
export function doubtsAbout(access: readonly AccessEntry[]): ReadonlySet<string> {
  return new Set(access.flatMap((entry) => doubtAbout(entry) ?? []));
}

function doubtAbout({ scheme, id }: AccessEntry): string | undefined {
  switch (scheme) {
    case "ip":
      return !id.includes(":") || isShortestIpv6(id)
        ? undefined
        : "ACLs with an IPv6 network, or an address that is not in its short form, no longer match";
    case "digest":
      return id.split(":").at(-1)?.length === digestLength
        ? undefined
        : "digest ACLs with another hash than SHA-1 no longer match";
    case "x509":
      return javaOnlyName.test(id)
        ? "x509 ACLs with an e-mail address, a serial number, a street or a `+` no longer match"
        : "x509 ACLs match only if the door trusts the clients' CA, as with --own-tls";
    case "sasl":
      return "sasl ACLs match only the door's own DIGEST-MD5 logins, as with --sasl; not Kerberos";
    default:
      return undefined;
  }
}

/** A door compares an IPv6 address with the client's as text. */
function isShortestIpv6(address: string): boolean {
  return isIPv6(address) && new SocketAddress({ address, family: "ipv6" }).address === address;
}
