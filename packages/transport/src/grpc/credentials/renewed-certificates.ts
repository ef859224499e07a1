import type { ClientTls, RenewedTls, Tls } from "./certificates.ts";

/** Returns a client's certificates, which are read again for each new connection. */
export function renewedCertificates(read: () => ClientTls): RenewedTls<ClientTls> {
  let current = read();
  return {
    get current() {
      try {
        const next = read();
        if (!isSame(next, current)) current = next;
      } catch {
        // The files are being replaced, and will be complete on the next read.
      }
      return current;
    },
    onRenewal: () => () => undefined,
  };
}

function isSame(a: ClientTls, b: ClientTls): boolean {
  const keys: readonly (keyof Tls)[] = ["authority", "certificate", "key"];
  return keys.every((key) => (a[key] ?? "").toString() === (b[key] ?? "").toString());
}
