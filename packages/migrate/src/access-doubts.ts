import type { AccessEntry } from "@meridian/client";

/** Length of a SHA-1 in base64. */
const digestLength = 28;

/** Why entries of a ZooKeeper's ACL match no client of a door, or only with a setting. */
export function doubtsAbout(access: readonly AccessEntry[]): ReadonlySet<string> {
  return new Set(access.flatMap((entry) => doubtAbout(entry) ?? []));
}

function doubtAbout({ scheme, id }: AccessEntry): string | undefined {
  switch (scheme) {
    case "digest":
      return id.split(":").at(-1)?.length === digestLength
        ? undefined
        : "digest ACLs with another hash than SHA-1 no longer match";
    case "x509":
      return "x509 ACLs match only if the door trusts the clients' CA, as with --own-tls";
    case "sasl":
      return "sasl ACLs match only the door's own DIGEST-MD5 logins, as with --sasl; not Kerberos";
    default:
      return undefined;
  }
}
