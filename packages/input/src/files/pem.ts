import { createPrivateKey, X509Certificate } from "node:crypto";

import { InputError } from "../errors.ts";
import { readWholeFile } from "./whole-file.ts";

/**
 * Reads a PEM file with certificates, in a form that OpenSSL accepts.
 * @throws {InputError} if the file is unreadable, or its first certificate is missing or damaged.
 */
export function readPem(file: string): Buffer {
  const pem = read(file);
  if (certificatesIn(pem, file).next().done !== true) return pem;
  const remedy = "create one with `meridian certs issue`";
  throw new InputError(`${file} contains no certificate in PEM form; ${remedy}`);
}

/**
 * Reads a PEM file with a private key, in a form that OpenSSL accepts.
 * @throws {InputError} if the file is unreadable, has no key, or needs a passphrase.
 */
export function readPrivateKey(file: string): Buffer {
  const pem = read(file);
  if (/BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED/.test(pem.toString())) {
    const remedy = "store it without one, as `openssl pkey` does";
    throw new InputError(`${file} is protected by a passphrase, which is not supported: ${remedy}`);
  }
  try {
    createPrivateKey(pem);
    return pem;
  } catch {
    throw new InputError(`${file} contains no private key in PEM form`);
  }
}

/**
 * Parses the certificates that were read from `file`, one at a time.
 * @throws {InputError} on reaching a damaged one.
 */
export function* certificatesIn(pem: Buffer, file: string): Generator<X509Certificate, void> {
  const blocks = pem.toString().match(/^-----BEGIN [\w ]*CERTIFICATE-----[^-]*.*/gm) ?? [];
  for (const [at, block] of blocks.entries()) {
    try {
      yield new X509Certificate(block);
    } catch {
      throw new InputError(`certificate ${at + 1} in ${file} is damaged: copy it again`);
    }
  }
}

/** OpenSSL finds a marker only at the start of a line, which `cat` and Windows do not ensure. */
function read(file: string): Buffer {
  try {
    const text = readWholeFile(file).toString().replaceAll("\u{feff}", "");
    const blocks = text.slice(Math.max(0, text.indexOf("-----BEGIN ")));
    return Buffer.from(blocks.replaceAll(/(?<=-----) *(?=-----BEGIN )/g, "\n"));
  } catch (error) {
    throw new InputError(`cannot read ${file}: ${(error as Error).message}`);
  }
}
