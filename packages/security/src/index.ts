export {
  createAuthority,
  issueCertificate,
  type KeyPair,
  type Subject,
  type Validity,
} from "./authority.ts";
export {
  concernsOf,
  identityFault,
  type MappedTlsFiles,
  readCertificates,
  type TlsFiles,
  watchCertificates,
  type WatchedCertificates,
} from "./certificate-files.ts";
export { createSecretToken, type SecretToken } from "./tokens/secret-tokens.ts";
export { readSecretTokens, TokenBook, type TokenSettings } from "./tokens/token-book.ts";
export { readTextFile } from "./text-file.ts";
export { certificateAt, serialAt } from "./presented-certificate.ts";
