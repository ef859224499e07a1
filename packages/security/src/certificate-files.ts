import { createPrivateKey, X509Certificate } from "node:crypto";
import { statSync, unwatchFile, watchFile } from "node:fs";
import { certificatesIn, readPem, readPrivateKey } from "@meridian/input";
import { identityOfPem, type IdentityRule, type RenewedTls, type Tls } from "@meridian/transport";
import { shell } from "@meridian/zones";
import { zookeeperNameOf } from "./zookeeper-name.ts";

/** Paths of the TLS files of a client or server. */
export interface TlsFiles {
  /** File of trusted root certificates. It may hold several certificates during a CA rotation. */
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
}

/** A node's TLS files, and the rules that map certificates to identities. */
export interface MappedTlsFiles extends TlsFiles {
  /**
   * Rules that map certificates to identities. By default, each certificate's `meridian://` URI is
   * used.
   */
  readonly identities?: readonly IdentityRule[] | undefined;
  /** Whether a certificate without an identity is unusable, also without `identities`. */
  readonly needsIdentity?: boolean | undefined;
}

/** Certificates that are reloaded when their files change. */
export interface WatchedCertificates extends RenewedTls {
  close(): void;
}

/** Interval at which the files are polled for changes. */
const pollMs = 2_000;

/**
 * Reads and validates TLS files.
 * @throws {Error} naming the file, if it is missing, is not PEM, does not match the key, or
 * lacks the identity that it needs.
 */
export function readCertificates(files: MappedTlsFiles): Tls {
  const { authority, certificate, key, identities, needsIdentity = false } = files;
  const tls = {
    authority: readPem(authority),
    certificate: readPem(certificate),
    key: readPrivateKey(key),
  };
  const chain = [...certificatesIn(tls.certificate, certificate)];
  const own = new X509Certificate(tls.certificate);
  // A node without its own identity would not enforce roles at all.
  if (identities !== undefined && identityOfPem(tls.certificate, { identities }) === undefined) {
    const names = own.subjectAltName ?? own.subject;
    throw new Error(`no rule in \`tls.identities\` matches ${certificate} (${names})`);
  }
  const fault = needsIdentity && identities === undefined && identityFault(tls.certificate);
  if (fault) throw new Error(`${certificate} ${fault}`);
  const secret = createPrivateKey(tls.key);
  if (own.checkPrivateKey(secret)) return tls;
  const isLater = chain.some((each) => each.checkPrivateKey(secret));
  throw new Error(
    isLater
      ? `the certificate for ${key} must come first in ${certificate}`
      : `${key} is not the private key of the certificate in ${certificate}`,
  );
}

/**
 * Says why a node without `tls.identities` cannot enforce roles with this certificate, as the rest
 * of a sentence about it. Undefined if the node can.
 */
export function identityFault(certificate: Buffer): string | undefined {
  if (identityOfPem(certificate, {}) !== undefined) return undefined;
  return (
    "has no identity (meridian://…), so every certificate of its CA would have full access: " +
    "give them roles with `tls.identities`, or choose that with `tls.allowAll: true`"
  );
}

/** Returns warnings about expiry or loose key file permissions. */
export function concernsOf(
  files: TlsFiles,
  tls: Tls,
  now: Date,
  holder: "node" | "store" = "node",
): readonly string[] {
  const { certificate, key } = files;
  const concerns: string[] = [];
  const own = new X509Certificate(tls.certificate);
  if (hasExpired(tls, now)) {
    const remedy = holder === "node" ? "replace it with `meridian certs renew`" : "replace it";
    concerns.push(`${certificate} expired on ${own.validTo}; ${remedy}`);
  }
  // Windows has no POSIX permission bits.
  if (process.platform !== "win32" && (statSync(key).mode & othersMask) !== 0) {
    concerns.push(`${key} is world-readable; ` + shell`run \`chmod o= ${key}\``);
  }
  return concerns;
}

function hasExpired({ certificate }: Tls, now: Date): boolean {
  return Date.parse(new X509Certificate(certificate).validTo) <= now.getTime();
}

/** The file mode bits for "other" users. */
const othersMask = 0o007;

/**
 * Reads certificates and reloads them when their files change. A failed reload is reported to
 * `onFault` and the previous certificates stay in use. With `onPlain`, a node also accepts
 * plaintext.
 * @throws {Error} the same errors as `readCertificates` if the initial load fails.
 */
export function watchCertificates(
  files: MappedTlsFiles,
  onFault: (error: Error) => void,
  onPlain?: (from: string) => void,
): WatchedCertificates {
  const listeners = new Set<(tls: Tls) => void>();
  let current = readCertificates(files);
  const reload = (): void => {
    try {
      const next = readCertificates(files);
      if (
        next.certificate.equals(current.certificate) &&
        next.authority.equals(current.authority)
      ) {
        return;
      }
      const now = new Date();
      if (hasExpired(next, now) && !hasExpired(current, now)) {
        throw new Error(`${files.certificate} has expired`);
      }
      current = next;
      for (const listener of listeners) listener(next);
    } catch (error) {
      onFault(error as Error);
    }
  };
  const paths = [files.authority, files.certificate, files.key];
  for (const path of paths) watchFile(path, { interval: pollMs, persistent: false }, reload);
  return {
    get current() {
      return current;
    },
    onPlain,
    identities: files.identities,
    zookeeperNameOf,
    onRenewal(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    close() {
      for (const path of paths) unwatchFile(path, reload);
    },
  };
}
