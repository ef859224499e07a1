/** What an error of the AWS SDK says about a request. */

/** An error thrown by the AWS SDK. */
export interface Failure extends NodeJS.ErrnoException {
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** Errors that AWS returns with status 400 but that are worth retrying. */
const passing: readonly string[] = ["RequestTimeout", "ExpiredToken", "BadDigest"];

/** The HTTP status of a failure, or 0 if there was no response. */
export function statusOf({ $metadata }: Failure): number {
  return $metadata?.httpStatusCode ?? 0;
}

/** Whether the server has answered with an error. */
export function isResponse(failure: Failure): boolean {
  return statusOf(failure) >= 300;
}

/** Whether a request is known to have no effect. After a gateway's 5xx, it may still be queued. */
export function isRejection(failure: Failure): boolean {
  return failure.name === "SlowDown" || (isResponse(failure) && statusOf(failure) < 500);
}

/** Whether the same request may succeed later. */
export function mayPass(failure: Failure): boolean {
  const { name } = failure;
  const status = statusOf(failure);
  const isRefusal = status >= 300 && status < 500 && status !== 408 && status !== 429;
  return name !== "CredentialsProviderError" && (!isRefusal || passing.includes(name));
}

/** Whether another key or CA bundle may help. Servers differ in how they refuse an old key. */
export function mayBeOfSettings(failure: Failure): boolean {
  const { name } = failure;
  if (name === "CredentialsProviderError" || name === "ExpiredToken") return true;
  const isRefusal = [400, 401, 403].includes(statusOf(failure)) && !passing.includes(name);
  return isRefusal || isUntrusted(failure);
}

/** Describes a failure, as the end of a sentence about a location. */
export function inWords(failure: Failure): string {
  const { name, message } = failure;
  if (name === "CredentialsProviderError") {
    const ways = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or a role";
    return `needs credentials, such as ${ways}: ${message}`;
  }
  if (isUntrusted(failure))
    return "has a certificate of an unknown CA: name the CA's file in AWS_CA_BUNDLE or ca_bundle";
  if (isResponse(failure)) return `returned ${statusOf(failure)} ${name}: ${message}`;
  return `is not responding: ${message || name}`;
}

function isUntrusted({ code = "" }: Failure): boolean {
  return /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)|CERT_SIGNATURE_FAILURE/.test(code);
}
