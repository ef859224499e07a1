import { createHash } from "node:crypto";
import { isIP } from "node:net";
import type { SocketOwner } from "@meridian/transport";
import { isNullDataMark, noRole } from "@meridian/tree";
import type { Encodable, IAccessList } from "@meridian/wire";
import type { Access, Identity } from "./protocol/record.ts";
import { type LoginStep, SaslLogin, type ZookeeperAccounts } from "./sasl/login.ts";

/** The superuser identity, which bypasses all ACLs and access rules. */
const superIdentity = "super:zookeeper";

/** The most that a client's identities may take. Each of its writes carries them into the log. */
const identitiesBytesMax = 256 * 1024;
/** The heap of an identity, apart from its text. */
const identityBytes = 64;
/** More entries than a packet can name. Only `auth` expands to these. */
const entriesMax = 100_000;

/** All permissions that an ACL can grant. */
const everything = 31;
const openToAll: Access = { permissions: everything, scheme: "world", id: "anyone" };

/** The authenticated identities of a door client, and their effect on the ACLs that it writes. */
export class ClientIdentities {
  /**
   * The identities as `scheme:id`, shared with the node. The list grows as the client
   * authenticates.
   */
  readonly proved: string[] = [];
  /** The heap of the identities that the client has added. */
  bytes = 0;
  readonly #accounts: ZookeeperAccounts;
  readonly #login: SaslLogin;

  /**
   * Every client has at least its address as an identity. `owner` is the identity in its
   * certificate.
   */
  constructor(address: string, owner?: SocketOwner, accounts: ZookeeperAccounts = {}) {
    this.#accounts = accounts;
    this.#login = new SaslLogin(accounts);
    this.proved.push(`ip:${address.replace(/^::ffff:/, "")}`);
    const { subject = "", identities = [] } = owner ?? {};
    // Stored ACLs and access rules have either spelling.
    const spellings = new Set([owner?.zookeeperName() ?? "", subject]);
    for (const name of spellings) if (name !== "") this.proved.push(`x509:${name}`);
    this.proved.push(...identities);
    if (accounts.isConfigured === true && identities.length === 0) this.proved.push(noRole);
  }

  /** Whether the client has an identity that the accounts have ceased to grant. */
  get areOutdated(): boolean {
    const { passwordOf, superUser, superDigest } = this.#accounts;
    const { proved } = this;
    if (passwordOf === undefined && proved.some((it) => it.startsWith("sasl:"))) return true;
    const supers = [superUser && `sasl:${superUser}`, superDigest && `digest:${superDigest}`];
    return proved.includes(superIdentity) && !proved.some((it) => supers.includes(it));
  }

  /** Adds an identity. Returns false if the door cannot verify it, or the client has too many. */
  add(scheme: string, proof: Uint8Array): boolean {
    // The `ip` scheme requires no credentials.
    if (scheme === "ip") return true;
    if (scheme === "x509") return this.#subject !== undefined;
    if (scheme !== "digest") return false;
    const text = Buffer.from(proof).toString();
    const user = text.split(":", 1)[0] ?? "";
    const digest = createHash("sha1").update(text).digest("base64");
    this.#prove(`digest:${user}:${digest}`);
    if (this.bytes > identitiesBytesMax) return false;
    if (`${user}:${digest}` === this.#accounts.superDigest) this.#prove(superIdentity);
    return true;
  }

  /**
   * Processes a token of the client's SASL login, and adds the identity once it is authenticated.
   */
  logIn(token: Uint8Array): LoginStep {
    const step = this.#login.take(token);
    if (step.kind !== "proved") return step;
    this.#prove(`sasl:${step.user}`);
    if (step.user === this.#accounts.superUser) this.#prove(superIdentity);
    return step;
  }

  /** The identities as reported to the client: names without credentials. */
  names(): readonly Identity[] {
    return this.proved.flatMap((identity) => {
      if (identity === noRole) return [];
      if (identity.startsWith("x509:") && identity !== this.#subject) return [];
      if (identity === superIdentity) return { scheme: "super", id: "" };
      const [scheme = "", id = ""] = identity.split(/:(.*)/s);
      return { scheme, id: scheme === "digest" ? (id.split(":", 1)[0] ?? "") : id };
    });
  }

  /**
   * Converts a client's ACL to its stored form, replacing `auth` with the client's identities.
   * Returns undefined if the ACL is invalid.
   */
  listOf(acl: readonly Access[]): { readonly entries: readonly Access[] } | undefined {
    const entries = new Map<string, Access>();
    let count = 0;
    for (const entry of acl) {
      const meant = entry.scheme === "auth" ? this.#own(entry.permissions) : [entry];
      count += meant.length;
      if (meant.length === 0 || count > entriesMax || !meant.every(isValid)) return undefined;
      if (acl.length === 1) return { entries: meant };
      for (const one of meant) entries.set(`${one.permissions} ${one.scheme} ${one.id}`, one);
    }
    return entries.size === 0 ? undefined : { entries: [...entries.values()] };
  }

  /** The identity that the client's certificate proves, in ZooKeeper's spelling. */
  get #subject(): string | undefined {
    return this.proved.find((identity) => identity.startsWith("x509:"));
  }

  #prove(identity: string): void {
    if (this.proved.includes(identity)) return;
    this.proved.push(identity);
    this.bytes += identityBytes + 2 * identity.length;
  }

  #own(permissions: number): readonly Access[] {
    return this.proved.flatMap((identity) => {
      const [, scheme = "", id = ""] = /^(digest|sasl|x509):(.*)$/s.exec(identity) ?? [];
      return scheme === "" ? [] : [{ permissions, scheme, id }];
    });
  }
}

/** The ACL to store on a znode. An ACL that grants everything to everyone is not stored. */
export function sparing(list: {
  readonly entries: readonly Access[];
}): Encodable<IAccessList> | undefined {
  const [only] = list.entries;
  const isOpen = list.entries.length === 1 && only !== undefined && isSame(only, openToAll);
  return isOpen ? undefined : list;
}

/** Converts a znode's ACL to the form that clients read. */
export function listFor(access: IAccessList | undefined): readonly Access[] {
  return access?.entries.filter((entry) => !isNullDataMark(entry)) ?? [openToAll];
}

function isSame(a: Access, b: Access): boolean {
  return a.permissions === b.permissions && a.scheme === b.scheme && a.id === b.id;
}

function isValid({ scheme, id }: Access): boolean {
  switch (scheme) {
    case "world":
      return id === "anyone";
    case "digest":
      return id.split(":").length === 2;
    case "ip":
      return isNetwork(id);
    case "sasl":
    case "x509":
      return id !== "";
    default:
      return false;
  }
}

/** Whether an id is an address, or a network such as 10.0.0.0/8 or fd00::/64. */
function isNetwork(id: string): boolean {
  const [, address = "", bits = "0"] = /^([^/]+)(?:\/(\d+))?$/.exec(id) ?? [];
  const family = isIP(address);
  return family !== 0 && Number(bits) <= (family === 4 ? 32 : 128);
}
