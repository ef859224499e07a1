import ipaddr from "ipaddr.js";

const scheme = "ip:";
/** An IPv6 address with an optional interface and prefix length, such as fe80::1%eth0/64. */
const ipv6Form = /^([\da-f:.]{2,45})(%[^/]+)?(?:\/(\d+))?$/i;

/** Whether a caller has an IPv6 address among its identities. */
export function hasIpv6Address(identities: readonly string[] = []): boolean {
  for (const identity of identities) if (isIpv6Identity(identity)) return true;
  return false;
}

/**
 * Whether `ip:ADDRESS` has the text of an address, or is within an IPv4 network. Every release
 * matches these. The SDK stores any text, so a stricter parser would let members diverge: in
 * `010.0.0.0/8`, for one, libraries read an octal number.
 */
export function isInNetwork(identity: string, network: string): boolean {
  if (!identity.startsWith(scheme)) return false;
  const address = identity.slice(scheme.length);
  const [base = "", bits] = network.split("/");
  if (bits === undefined) return address === base;
  const one = numberOf(address);
  const other = numberOf(base);
  if (one === undefined || other === undefined) return address === base;
  const size = 2 ** (32 - Number(bits));
  return Math.floor(one / size) === Math.floor(other / size);
}

/** The IPv6 addresses among a caller's identities. */
export function ipv6AddressesOf(identities: readonly string[]): readonly Ipv6Network[] {
  return identities.filter(isIpv6Identity).flatMap((it) => parse(it.slice(scheme.length)) ?? []);
}

/** Whether any of the addresses is, as a number, an IPv6 address or within an IPv6 network. */
export function isInIpv6Network(addresses: readonly Ipv6Network[], text: string): boolean {
  const network = addresses.length === 0 ? undefined : parse(text);
  if (network === undefined) return false;
  return addresses.some(({ base, link }) => {
    return (network.link ?? link) === link && base.match(network.base, network.bits);
  });
}

/** An IPv6 network. An address is a network of 128 bits. */
export interface Ipv6Network {
  readonly base: ipaddr.IPv6;
  /** The interface of a link-local address, if it names one. */
  readonly link: string | undefined;
  readonly bits: number;
}

function isIpv6Identity(identity: string): boolean {
  return identity.startsWith(scheme) && identity.includes(":", scheme.length);
}

function parse(text: string): Ipv6Network | undefined {
  const [, address = "", link, bits = "128"] = ipv6Form.exec(text) ?? [];
  if (Number(bits) > 128 || !ipaddr.IPv6.isValid(address)) return undefined;
  return { base: ipaddr.IPv6.parse(address), link, bits: Number(bits) };
}

/** An IPv4 address as a number, or undefined for any other text. */
function numberOf(address: string): number | undefined {
  const parts = address.split(".").map(Number);
  if (parts.length !== 4 || parts.some((part) => !(part >= 0 && part <= 255))) return undefined;
  return parts.reduce((sum, part) => sum * 256 + part, 0);
}
