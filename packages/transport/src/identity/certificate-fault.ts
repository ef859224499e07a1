/** The certificate fields that error messages mention, as Node.js formats them. */
export interface ShownCertificate {
  readonly subject?: { readonly CN?: string | readonly string[] };
  readonly issuer?: { readonly CN?: string | readonly string[] };
  readonly valid_from?: string;
  readonly valid_to?: string;
}

/** OpenSSL's error codes for a certificate signed by an untrusted authority. */
const foreign: ReadonlySet<string> = new Set([
  "CERT_SIGNATURE_FAILURE",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

/**
 * Describes the problem with a caller's certificate, and its remedy, given OpenSSL's error code.
 * `certificate` is empty or null if the caller presented none.
 */
export function certificateFault(code: string, certificate: ShownCertificate | null): string {
  const { subject, issuer, valid_from: from = "", valid_to: until = "" } = certificate ?? {};
  if (subject === undefined) {
    return (
      "the caller presented no certificate, but this port requires one; " +
      "create one with `meridian certs issue` and configure the client to use it"
    );
  }
  const whose = `the certificate of ${named(subject.CN)}`;
  if (code === "CERT_HAS_EXPIRED") {
    return `${whose} expired on ${dateOf(until)}; replace it with \`meridian certs renew\``;
  }
  if (code === "CERT_NOT_YET_VALID") {
    return `${whose} is not valid before ${dateOf(from)}; compare the clocks of both machines`;
  }
  if (code === "DEPTH_ZERO_SELF_SIGNED_CERT") {
    return `${whose} is self-signed; the platform's CA must issue it`;
  }
  if (code === "INVALID_PURPOSE") {
    return `${whose} is not a client certificate; create one with \`meridian certs issue\``;
  }
  if (foreign.has(code)) {
    return `${whose} is signed by a CA that this node does not trust (${named(issuer?.CN)})`;
  }
  return `${whose} cannot be used: ${code}`;
}

const nameLengthMax = 80;

/**
 * Formats an untrusted name from a certificate: quoted, truncated, and without control characters.
 */
function named(name: string | readonly string[] | undefined): string {
  return JSON.stringify(String(name ?? "").slice(0, nameLengthMax));
}

/** Converts OpenSSL's `Dec 21 19:51:38 2026 GMT` to `2026-12-21`. */
function dateOf(text: string): string {
  const time = Date.parse(text);
  return Number.isNaN(time) ? text : new Date(time).toISOString().slice(0, "2026-12-21".length);
}
