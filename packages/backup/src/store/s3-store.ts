import { createHash } from "node:crypto";
import { homedir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from "@aws-sdk/client-s3";
import { loadConfig } from "@smithy/core/config";
import { OperatorError } from "@meridian/input";
import { Delays } from "@meridian/transport";
import type { BackupStore, StoreOptions } from "./store.ts";

/**
 * Maximum number of retries after the store has responded at least once. The backoff totals 32
 * seconds.
 */
const retriesMax = 7;
/**
 * Maximum number of retries before the store's first response, so that a wrong address fails
 * quickly.
 */
const firstRetriesMax = 2;
const pauses = { minMs: 250, maxMs: 30_000, growth: 2 };
const silenceMsDefault = 30_000;
/** Longest timeout of a socket. The SDK adds to it, and timers overflow at 24.8 days. */
const socketMsMax = 24 * 86_400_000;
/** Errors that AWS returns with status 400 but that are worth retrying. */
const passing: readonly string[] = ["RequestTimeout", "ExpiredToken", "BadDigest"];

/** An error thrown by the AWS SDK. */
interface Failure extends Error {
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/**
 * Stores backups in an S3-compatible store. The AWS SDK finds and renews credentials, and reads the
 * region and endpoint from the environment and the profile. This class does its own retries,
 * because the SDK stops retrying once the response headers arrive.
 *
 * Writes carry no condition: some compatible stores ignore `If-Match`, and others always refuse it.
 */
export class S3Store implements BackupStore {
  readonly location: string;
  readonly #client: S3Client;
  readonly #bucket: string;
  readonly #folder: string;
  readonly #options: StoreOptions;
  #hasAnswered = false;

  /** Creates a store under `folder`, or at the root of the bucket if `folder` is "". */
  constructor(bucket: string, folder: string, options: StoreOptions) {
    this.location = `s3://${bucket}${folder === "" ? "" : `/${folder}`}`;
    this.#bucket = bucket;
    this.#folder = folder === "" ? "" : `${folder}/`;
    this.#options = options;
    this.#client = newClient(Math.min(options.silenceMs ?? silenceMsDefault, socketMsMax));
  }

  async write(name: string, content: Buffer, onAbandoned?: () => void): Promise<void> {
    // Object Lock buckets require a checksum, and every compatible store supports MD5.
    const checksum = createHash("md5").update(content).digest("base64");
    const object = { ...this.#placeOf(name), Body: content, ContentMD5: checksum };
    await this.#retried(() =>
      this.#client.send(new PutObjectCommand(object)).catch((error: Failure) => {
        if (!isRejection(error)) onAbandoned?.();
        throw error;
      }),
    );
  }

  read(name: string): Promise<Buffer | undefined> {
    return this.#retried(async () => {
      const asked = this.#client.send(new GetObjectCommand(this.#placeOf(name)));
      const bytes = await (await asked.catch(unlessMissing))?.Body?.transformToByteArray();
      return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    });
  }

  async delete(name: string): Promise<void> {
    await this.#retried(() => {
      return this.#client.send(new DeleteObjectCommand(this.#placeOf(name))).catch(unlessMissing);
    });
  }

  async list(): Promise<readonly string[]> {
    const names: string[] = [];
    for (let token: string | undefined; ;) {
      const query = { Bucket: this.#bucket, Prefix: this.#folder, ContinuationToken: token };
      const page = await this.#retried(() => this.#client.send(new ListObjectsV2Command(query)));
      if ((page.IsTruncated ?? page.Name ?? page.Contents) === undefined)
        throw new OperatorError("IO", `${this.location} returned no listing: check the endpoint`);
      for (const { Key = "" } of page.Contents ?? []) names.push(Key.slice(this.#folder.length));
      if (page.IsTruncated !== true) return names.sort();
      const { NextContinuationToken: next = "" } = page;
      if (next === "" || next === token) {
        throw new OperatorError(
          "IO",
          `${this.location} returned a truncated listing without a continuation token`,
        );
      }
      token = next;
    }
  }

  #placeOf(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: `${this.#folder}${name}` };
  }

  #mayRetry(failure: Failure, retries: number): boolean {
    const isThere = this.#hasAnswered || isResponse(failure);
    const isPatient = isThere && this.#options.isBrief !== true;
    return retries < (isPatient ? retriesMax : firstRetriesMax) && mayPass(failure);
  }

  async #retried<T>(attempt: () => Promise<T>): Promise<T> {
    const { onRetry, silenceMs = Infinity } = this.#options;
    let silentSinceMs = this.#hasAnswered ? Infinity : performance.now();
    const delays = new Delays(pauses);
    for (let retries = 0; ; retries += 1) {
      try {
        const answer = await attempt();
        this.#hasAnswered = true;
        return answer;
      } catch (cause) {
        const message = `${this.location} ${inWords(cause as Failure)}`;
        const pauseMs = delays.nextMs();
        const nowMs = performance.now();
        silentSinceMs = isResponse(cause as Failure) ? Infinity : Math.min(silentSinceMs, nowMs);
        const isLate = nowMs + pauseMs - silentSinceMs >= silenceMs;
        if (isLate || !this.#mayRetry(cause as Failure, retries)) {
          throw new OperatorError("IO", message, { cause });
        }
        if (this.#hasAnswered) onRetry?.(message);
        await sleep(pauseMs);
      }
    }
  }
}

function newClient(silenceMs: number): S3Client {
  const { AWS_REGION: region, AWS_DEFAULT_REGION: usual } = process.env;
  // The SDK's warning about future Node versions is relevant to maintainers, not to users.
  process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] ??= "true";
  process.env["HOME"] ||= homeOrRoot();
  let found: Promise<string> | undefined;
  let isPathStyle: Promise<boolean> | undefined;
  const client: S3Client = new S3Client({
    region: region || usual || (() => (found ??= regionOfProfile())),
    // The SDK accepts a provider here, but only its endpoint parameters are typed that way.
    forcePathStyle: (() => (isPathStyle ??= needsPathStyle(client))) as unknown as boolean,
    followRegionRedirects: true,
    maxAttempts: 1,
    requestChecksumCalculation: "WHEN_REQUIRED",
    requestHandler: { connectionTimeout: silenceMs, socketTimeout: silenceMs },
  });
  return client;
}

/** The SDK fails for a user without a home, as in a container that runs with any user id. */
function homeOrRoot(): string {
  try {
    return homedir();
  } catch {
    return "/";
  }
}

/**
 * Whether the bucket goes into the path rather than the host name. Stores other than AWS rarely
 * have a host name for each bucket; the profile that names such a store can say that it does.
 */
async function needsPathStyle(client: S3Client): Promise<boolean> {
  if ((await client.config.serviceConfiguredEndpoint?.()) === undefined) return false;
  const style = await loadConfig({
    environmentVariableSelector: (env) =>
      env["AWS_ENDPOINT_URL_S3"] || env["AWS_ENDPOINT_URL"] ? "path" : undefined,
    configFileSelector: (profile) => profile["s3.addressing_style"],
    default: "path",
  })();
  return style !== "virtual";
}

function regionOfProfile(): Promise<string> {
  return new S3Client({}).config.region().catch(() => "us-east-1");
}

function unlessMissing(error: Failure): undefined {
  if (error.name !== "NoSuchKey") throw error;
  return undefined;
}

function isResponse({ $metadata: { httpStatusCode: status = 0 } = {} }: Failure): boolean {
  return status >= 300;
}

/** Whether a request is known to have no effect. After a gateway's 5xx, it may still be queued. */
function isRejection({ name, $metadata: { httpStatusCode: status = 0 } = {} }: Failure): boolean {
  return name === "SlowDown" || (status >= 300 && status < 500);
}

function mayPass({ name, $metadata: { httpStatusCode: status = 0 } = {} }: Failure): boolean {
  const isRefusal = status >= 300 && status < 500 && status !== 408 && status !== 429;
  return name !== "CredentialsProviderError" && (!isRefusal || passing.includes(name));
}

function inWords({
  name,
  message,
  $metadata: { httpStatusCode: status = 0 } = {},
}: Failure): string {
  if (name === "CredentialsProviderError") {
    const ways = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or a role";
    return `needs credentials, such as ${ways}: ${message}`;
  }
  if (status >= 300) return `returned ${status} ${name}: ${message}`;
  return `is not responding: ${message || name}`;
}
