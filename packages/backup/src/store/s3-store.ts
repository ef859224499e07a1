import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  type ListObjectsV2CommandOutput,
  PutObjectCommand,
  type PutObjectCommandInput,
  type S3Client,
} from "@aws-sdk/client-s3";
import { OperatorError } from "@meridian/input";
import { Delays } from "@meridian/transport";
import { ArchivedError } from "./archived-error.ts";
import { newClient } from "./s3-client.ts";
import {
  type Failure,
  inWords,
  isRejection,
  isResponse,
  mayBeOfSettings,
  mayPass,
} from "./s3-failure.ts";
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

/**
 * Stores backups in an S3-compatible store. This class does its own retries, because the SDK stops
 * retrying once the response headers arrive. The SDK renews the keys of a role. A key in a file has
 * no expiry, so a refusal makes this class read its settings again.
 *
 * Writes carry no condition: some compatible stores ignore `If-Match`, and others always refuse it.
 */
export class S3Store implements BackupStore {
  readonly location: string;
  readonly #bucket: string;
  readonly #folder: string;
  readonly #options: StoreOptions;
  #client: Promise<S3Client> | undefined;
  /** The clients with which a request has succeeded. */
  readonly #proven = new WeakSet<S3Client>();
  #hasAnswered = false;
  /** Some stores normalize the key of a write, but not the prefix of a listing. */
  #isFolderInDoubt: boolean;

  /** Creates a store under `folder`, or at the root of the bucket if `folder` is "". */
  constructor(bucket: string, folder: string, options: StoreOptions) {
    this.location = `s3://${bucket}${folder === "" ? "" : `/${folder}`}`;
    this.#bucket = bucket;
    this.#folder = folder === "" ? "" : `${folder}/`;
    this.#options = options;
    this.#isFolderInDoubt = /(?:^|\/)\.{0,2}\//.test(this.#folder);
  }

  async write(name: string, content: Buffer, onAbandoned?: () => void): Promise<void> {
    // Object Lock buckets require a checksum, and every compatible store supports MD5.
    const checksum = createHash("md5").update(content).digest("base64");
    const object = { ...this.#placeOf(name), Body: content, ContentMD5: checksum };
    await this.#retried((client) =>
      client.send(this.#putOf(object)).catch((error: Failure) => {
        if (!isRejection(error)) onAbandoned?.();
        throw error;
      }),
    );
    if (this.#isFolderInDoubt) await this.#proveFolder(name);
  }

  async #proveFolder(name: string): Promise<void> {
    this.#isFolderInDoubt = !(await this.list()).includes(name);
    if (!this.#isFolderInDoubt) return;
    const why = 'does not list what it has stored: name the folder without "//", "." and ".."';
    throw new OperatorError("IO", `${this.location} ${why}`);
  }

  /** A store confirms a write with an ETag and no content. A proxy's login page has it reversed. */
  #putOf(object: PutObjectCommandInput): PutObjectCommand {
    const put = new PutObjectCommand(object);
    put.middlewareStack.add(
      (next) => async (request) => {
        const answer = await next(request);
        const { headers } = answer.response as { readonly headers: Record<string, string> };
        const isPage =
          Number(headers["content-length"]) > 0 || headers["content-type"]?.includes("html");
        if (headers["etag"] !== undefined || isPage !== true) return answer;
        const why =
          "answered with a page, and has stored nothing: check the endpoint and the proxy";
        throw new OperatorError("IO", `${this.location} ${why}`);
      },
      { step: "build" },
    );
    return put;
  }

  read(name: string): Promise<Buffer | undefined> {
    const place = this.#placeOf(name);
    return this.#retried(async (client) => {
      const object = await client
        .send(new GetObjectCommand(place))
        .catch(async (error: Failure) => {
          if (error.name !== "InvalidObjectState") return unlessMissing(error);
          const { LastModified = new Date() } = await client.send(new HeadObjectCommand(place));
          throw new ArchivedError(`${this.location}/${name}`, LastModified.getTime());
        });
      const bytes = await object?.Body?.transformToByteArray();
      return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    });
  }

  async delete(name: string, onVersionsKept?: () => void): Promise<void> {
    const answer = await this.#retried((client) => {
      return client.send(new DeleteObjectCommand(this.#placeOf(name))).catch(unlessMissing);
    });
    if (answer?.DeleteMarker === true) onVersionsKept?.();
  }

  async list(): Promise<readonly string[]> {
    const names: string[] = [];
    for await (const { Contents = [] } of this.#pages())
      for (const { Key = "" } of Contents) names.push(Key.slice(this.#folder.length));
    return names.sort();
  }

  /** Yields the names of the folders directly below this one, a page at a time. */
  async *folders(): AsyncGenerator<readonly string[], undefined> {
    for await (const { CommonPrefixes = [] } of this.#pages("/"))
      yield CommonPrefixes.map(({ Prefix = "" }) => Prefix.slice(this.#folder.length, -1));
  }

  async *#pages(delimiter?: string): AsyncGenerator<ListObjectsV2CommandOutput, undefined> {
    const scope = { Bucket: this.#bucket, Prefix: this.#folder, Delimiter: delimiter };
    for (let token: string | undefined; ;) {
      const query = { ...scope, ContinuationToken: token };
      const page = await this.#retried((client) => client.send(new ListObjectsV2Command(query)));
      if ((page.IsTruncated ?? page.Name ?? page.Contents) === undefined)
        throw new OperatorError("IO", `${this.location} returned no listing: check the endpoint`);
      yield page;
      if (page.IsTruncated !== true) return;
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

  /** Makes one attempt, and a second one if settings that have worked before are refused. */
  async #tried<T>(attempt: (client: S3Client) => Promise<T>, isFirst = true): Promise<T> {
    const client = (this.#client ??= newClient(this.#options.silenceMs ?? silenceMsDefault));
    const made = await client.catch((error: unknown) => {
      this.#client = undefined;
      throw error;
    });
    try {
      const answer = await attempt(made);
      this.#proven.add(made);
      return answer;
    } catch (error) {
      if (!mayBeOfSettings(error as Failure)) throw error;
      if (this.#client === client) this.#client = undefined;
      if (isFirst && this.#proven.has(made)) return await this.#tried(attempt, false);
      throw error;
    }
  }

  async #retried<T>(attempt: (client: S3Client) => Promise<T>): Promise<T> {
    const { onRetry, silenceMs = Infinity } = this.#options;
    let silentSinceMs = this.#hasAnswered ? Infinity : performance.now();
    const delays = new Delays(pauses);
    for (let retries = 0; ; retries += 1) {
      try {
        const answer = await this.#tried(attempt);
        this.#hasAnswered = true;
        return answer;
      } catch (cause) {
        if (cause instanceof OperatorError) throw cause;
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

function unlessMissing(error: Failure): undefined {
  if (error.name !== "NoSuchKey") throw error;
  return undefined;
}
