import { invalidArgument, MeridianError } from "@meridian/wire";

const rule = "an endpoint must be host:port, such as 127.0.0.1:7411 or http://127.0.0.1:7411";

/**
 * Parses the seed addresses, given as a list, a comma-separated string or URLs. `isSecure`
 * indicates whether the client has certificates.
 * @throws {MeridianError} BAD_ARGUMENTS, describing the expected and actual input.
 */
export function parseEndpoints(
  written: string | readonly string[],
  isSecure: boolean,
): readonly string[] {
  const texts: readonly unknown[] = Array.isArray(written) ? written : [written];
  const endpoints = texts.flatMap((text) => {
    if (typeof text !== "string") throw invalidArgument(rule, text);
    const parts = text.split(",").map((part) => part.trim());
    return parts.filter((part) => part !== "").map((part) => addressOf(part, isSecure));
  });
  if (endpoints.length > 0 || texts.length === 0) return endpoints;
  throw new MeridianError("BAD_ARGUMENTS", `the endpoints contain no host:port; ${rule}`);
}

function addressOf(text: string, isSecure: boolean): string {
  const [, scheme = "", address = text] = /^(https?):\/\/([^/]*)\/?$/iu.exec(text) ?? [];
  const [, port] = /^(?:\[[0-9a-f:.]+\]|[^\s:/[\]]+):(\d+)$/iu.exec(address) ?? [];
  if (port === undefined) throw invalidArgument(rule, text);
  if (Number(port) < 1 || Number(port) > 65_535) {
    throw invalidArgument("the port of an endpoint must be between 1 and 65535", text);
  }
  if (scheme !== "" && (scheme.toLowerCase() === "https") !== isSecure) {
    const why = isSecure
      ? "the client is configured for TLS: use https:// or a bare host:port"
      : "https requires certificates: pass them in the `tls` option";
    throw new MeridianError("BAD_ARGUMENTS", `${text}: ${why}`);
  }
  return address;
}
