import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";

import {
  certificatesIn,
  InputError,
  makeDirectory,
  readPem,
  readPrivateKey,
  replaceFile,
} from "@meridian/input";
import { shell } from "@meridian/zones";
import { identityOfNames, type Identity } from "@meridian/transport";

import type { KeyPair } from "./authority.ts";
import type { TlsFiles } from "./certificate-files.ts";

/** A summary of a certificate, for text and JSON output. */
export interface CertificateView {
  readonly name: string;
  readonly identity: Identity | undefined;
  readonly isAuthority: boolean;
  /** Host names and addresses that the certificate is valid for. */
  readonly hosts: readonly string[];
  /** Serial number in lower-case hexadecimal digits. */
  readonly serial: string;
  readonly validUntil: Date;
  /** Common name of the authority that signed the certificate. */
  readonly issuer: string;
}

/** Base name of the authority's own files. */
const authorityName = "ca";

/**
 * A directory that holds a CA and the certificates that it has issued, as `NAME.pem` and
 * `NAME.key`.
 */
export class CertificateDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = resolve(path);
  }

  /** Returns the paths of the TLS files for the node or client with this name. */
  filesOf(name: string): TlsFiles {
    return { authority: this.#certificate(authorityName), ...this.#pair(name) };
  }

  has(name: string): boolean {
    return existsSync(this.#certificate(name));
  }

  get hasAuthority(): boolean {
    return this.has(authorityName);
  }

  /**
   * Reads the authority's certificate and key.
   * @throws {InputError} if the directory has no authority, or its files are unusable.
   */
  authority(): KeyPair {
    const { certificate, key } = this.#pair(authorityName);
    if (!existsSync(certificate) || !existsSync(key)) {
      throw new InputError(
        `${this.path} contains no certificate authority; create one with ` +
          shell`\`meridian certs init --dir ${this.path}\``,
      );
    }
    return { certificate: String(readPem(certificate)), key: String(readPrivateKey(key)) };
  }

  storeAuthority(pair: KeyPair): void {
    this.store(authorityName, pair);
  }

  /**
   * Writes the key and then the certificate. Each write is atomic, because running nodes reload the
   * files.
   */
  store(name: string, pair: KeyPair): void {
    makeDirectory(this.path);
    const { certificate, key } = this.#pair(name);
    replaceFile(key, pair.key, 0o600);
    replaceFile(certificate, pair.certificate, 0o644);
  }

  /** Lists the first certificate of each file, starting with the authority's. */
  list(): readonly CertificateView[] {
    if (!existsSync(this.path)) return [];
    const names = readdirSync(this.path)
      .filter((file) => file.endsWith(".pem"))
      .map((file) => file.slice(0, -".pem".length));
    const order = (name: string): string => (name === authorityName ? "" : name);
    return names
      .toSorted((a, b) => (order(a) < order(b) ? -1 : 1))
      .map((name) => viewOf(name, this.#certificate(name)));
  }

  #certificate(name: string): string {
    return join(this.path, `${name}.pem`);
  }

  #pair(name: string): { readonly certificate: string; readonly key: string } {
    return { certificate: this.#certificate(name), key: join(this.path, `${name}.key`) };
  }
}

/**
 * Summarizes the first certificate in a file, which is its owner's.
 * @throws {InputError} when the file holds no certificate.
 */
export function viewOf(name: string, file: string): CertificateView {
  return summaryOf(name, new X509Certificate(readPem(file)));
}

/**
 * Summarizes every certificate in a file, such as a chain or a bundle of CAs.
 * @throws {InputError} when the file holds none, or a damaged one.
 */
export function viewsOf(name: string, file: string): readonly CertificateView[] {
  return Array.from(certificatesIn(readPem(file), file), (each) => summaryOf(name, each));
}

function summaryOf(name: string, certificate: X509Certificate): CertificateView {
  const names = (certificate.subjectAltName ?? "").split(", ");
  const hosts = names.flatMap((each) => /^(?:DNS|IP Address):(.*)$/.exec(each)?.[1] ?? []);
  return {
    name,
    identity: identityOfNames(certificate.subjectAltName),
    isAuthority: certificate.ca,
    hosts,
    serial: certificate.serialNumber.toLowerCase(),
    validUntil: new Date(certificate.validTo),
    issuer: /CN=([^\n]*)/.exec(certificate.issuer)?.[1] ?? certificate.issuer,
  };
}
