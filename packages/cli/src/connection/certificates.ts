import { createPrivateKey } from "node:crypto";

import {
  certificatesIn,
  decodeText,
  readPem,
  readPrivateKey,
  readWholeFile,
} from "@meridian/input";
import type { TlsFiles } from "@meridian/security";
import type { Channel, ChannelOptions, ClientTls } from "@meridian/transport";

import { usageError } from "../failure/command-error.ts";

/**
 * The certificates for this command, or undefined for plaintext. Module-level state is safe because
 * each process runs only one command.
 */
let chosen: (() => ClientTls) | undefined;
/** Returns this command's bearer token. Undefined if no token is configured. */
let bearer: (() => string) | undefined;

/** A caller's TLS files. A token is required if there is no client certificate. */
export type CallerFiles = Pick<TlsFiles, "authority"> & Partial<TlsFiles>;

/**
 * Sets the certificates that this command presents on every connection. The files are reread, so
 * that a long-running command picks up a renewed certificate.
 * @throws {CommandError} a usage error when a file cannot be read.
 */
export function chooseCertificates(files: CallerFiles | undefined): void {
  if (files !== undefined) readCertificates(files);
  chosen = files && (() => readCertificates(files));
}

/**
 * Reads a caller's certificates.
 * @throws {CommandError} a usage error when a file cannot be read.
 */
export function readCertificates(files: CallerFiles): ClientTls {
  const tls = {
    authority: readPem(files.authority),
    ...(files.certificate === undefined ? {} : { certificate: readPem(files.certificate) }),
    ...(files.key === undefined ? {} : { key: readPrivateKey(files.key) }),
  };
  checkPair(files, tls);
  return tls;
}

/**
 * Checks that the key matches the certificate. A mismatch would cause obscure connection errors.
 */
function checkPair(files: CallerFiles, tls: ClientTls): void {
  if (tls.certificate === undefined || tls.key === undefined) return;
  const { certificate = "", key = "" } = files;
  const [own] = [...certificatesIn(tls.certificate, certificate)];
  if (own?.checkPrivateKey(createPrivateKey(tls.key)) !== true)
    throw usageError(`${key} is not the private key of the certificate in ${certificate}`);
}

/** The metadata of a call has at most 16 KiB. */
const tokenLengthMax = 15_000;

/**
 * Sets the token file for this command's connections. The file is reread for each request, because
 * tokens are rotated.
 * @throws {CommandError} a usage error when the file cannot be read or contains no token.
 */
export function chooseToken(file: string | undefined): void {
  bearer = undefined;
  if (file === undefined) return;
  const read = (): string => {
    let text: string;
    try {
      text = decodeText(readWholeFile(file)).trim();
    } catch (error) {
      throw usageError(`cannot read ${file}: ${(error as Error).message}`);
    }
    if (text.length > tokenLengthMax)
      throw usageError(
        `${file} exceeds the limit of ${tokenLengthMax} characters for a bearer token`,
      );
    if (/^[\w.~+/=-]+$/.test(text)) return text;
    throw usageError(`${file} contains no bearer token; create one with \`meridian token create\``);
  };
  read();
  bearer = read;
}

/** A caller's certificates and token, either of which may be absent. */
export interface Credentials {
  readonly tls: (() => ClientTls) | undefined;
  readonly bearerToken: (() => string) | undefined;
}

/** Returns this command's credentials. */
export function commandCredentials(): Credentials {
  return { tls: chosen, bearerToken: bearer };
}

/** The certificates of this command. */
export function commandCertificates(): ClientTls | undefined {
  return chosen?.();
}

/**
 * Loads the transport and returns a function that opens channels with the given credentials. By
 * default, each channel uses the command's current credentials.
 */
export async function channelOpener(
  credentials?: Credentials,
): Promise<(address: string, options?: ChannelOptions) => Channel> {
  const { openChannel, renewedCertificates } = await import("@meridian/transport");
  return (address, options = {}) => {
    const { tls, bearerToken } = credentials ?? commandCredentials();
    const renewed = tls && renewedCertificates(tls);
    return openChannel(address, { tls: renewed, bearer: bearerToken, ...options });
  };
}
