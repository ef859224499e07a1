import { isIP } from "node:net";

/** An address to listen on or to connect to. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Whether an address is reachable only from this machine. */
export function isLoopback(address: string): boolean {
  const host = bareHost(parseAddress(address));
  return host === "localhost" || host === "::1" || (isIP(host) === 4 && host.startsWith("127."));
}

/** The host of an address, without the brackets of IPv6. */
export function bareHost({ host }: Address): string {
  return host.replace(/^\[|\]$/g, "");
}

/** Joins a host and a port, with brackets around an IPv6 address. */
export function formatAddress(host: string, port: number): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Splits "host:port". IPv6 hosts are in brackets.
 * @throws {RangeError} if the text is not an address.
 */
export function parseAddress(text: string): Address {
  const address = addressIn(text);
  if (address !== undefined) return address;
  throw new RangeError(`"${text}" is not an address of the form host:port`);
}

/** Like `parseAddress`, but returns undefined for other text. */
export function addressIn(text: string): Address | undefined {
  const match = /^(?<host>\[[0-9a-fA-F:.]+\]|[^\s:[\]]+):(?<port>\d{1,5})$/u.exec(text);
  const { host, port } = match?.groups ?? {};
  if (host === undefined || port === undefined || Number(port) > 65_535) return undefined;
  return { host, port: Number(port) };
}
