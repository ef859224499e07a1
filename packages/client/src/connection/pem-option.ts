import { invalidArgument, MeridianError } from "@meridian/wire";

/**
 * Converts the option `tls.NAME` to a form that OpenSSL accepts.
 * @throws {MeridianError} BAD_ARGUMENTS if it is not PEM, or is a key with a passphrase.
 */
export function pemOf(name: string, value: unknown): Buffer {
  const isData = typeof value === "string" || value instanceof Uint8Array;
  const text = isData ? Buffer.from(value).toString() : "";
  if (!text.includes("-----BEGIN ")) {
    const found = isData ? "data that is not PEM" : value;
    throw invalidArgument(`tls.${name} must be the contents of a PEM file`, found);
  }
  if (name === "key" && /BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED/.test(text)) {
    const message = "tls.key must be a key without a passphrase: decrypt it first";
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  // Files that lack a final line break are joined without one.
  return Buffer.from(text.replaceAll(/(?<=-----)\u{feff}?(?=-----BEGIN )/gu, "\n"));
}
