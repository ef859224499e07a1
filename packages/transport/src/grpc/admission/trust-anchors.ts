/** OpenSSL's trust settings in DER: one trusted use, which is `clientAuth`. */
const forClients = Buffer.from("300c300a06082b06010505070302", "hex");

/**
 * Marks each certificate of a PEM file as trusted for clients, as `openssl x509 -addtrust` does.
 * OpenSSL otherwise trusts an intermediate CA only with its root, and then all its siblings too.
 */
export function asAnchors(authority: Buffer): string {
  const blocks = /-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----/g;
  return authority.toString("latin1").replaceAll(blocks, (_, body: string) => {
    const marked = Buffer.concat([Buffer.from(body, "base64"), forClients]).toString("base64");
    const lines = marked.replaceAll(/.{1,64}/g, "$&\n");
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`;
  });
}
