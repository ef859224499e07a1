import { setTimeout as sleep } from "node:timers/promises";
import { AwsClient } from "aws4fetch";
import type { BackupStore } from "./store.ts";

/** Location and credentials of an S3-compatible store. */
export interface S3Options {
  readonly bucket: string;
  /** Folder within the bucket; "" for all of it. */
  readonly folder: string;
  /** URL of the server, such as `https://s3.eu-west-1.amazonaws.com`. */
  readonly endpoint: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** Maximum retries against a server that has responded before: 32 seconds of backoff in total. */
const retriesMax = 7;
const retryMs = 250;

/** Backups in an S3-compatible store. */
export class S3Store implements BackupStore {
  readonly location: string;
  readonly #client: AwsClient;
  readonly #bucket: string;
  readonly #folder: string;
  #hasAnswered = false;

  constructor(options: S3Options) {
    const { bucket, folder, endpoint, region, accessKeyId, secretAccessKey } = options;
    this.location = `s3://${bucket}${folder === "" ? "" : `/${folder}`}`;
    this.#client = new AwsClient({ accessKeyId, secretAccessKey, region, service: "s3" });
    this.#bucket = `${endpoint.replace(/\/$/, "")}/${bucket}`;
    this.#folder = folder === "" ? "" : `${folder}/`;
  }

  async write(name: string, content: Buffer): Promise<void> {
    const body = new Uint8Array(content);
    await this.#call(this.#url(name), { method: "PUT", body });
  }

  async read(name: string): Promise<Buffer | undefined> {
    const response = await this.#fetch(this.#url(name), {});
    if (response.status === 404) return undefined;
    return Buffer.from(await (await this.#checked(response)).arrayBuffer());
  }

  async delete(name: string): Promise<void> {
    const response = await this.#fetch(this.#url(name), { method: "DELETE" });
    if (response.status !== 404) await this.#checked(response);
  }

  async list(): Promise<readonly string[]> {
    const names: string[] = [];
    let token: string | undefined;
    do {
      const query = new URLSearchParams({ "list-type": "2", prefix: this.#folder });
      if (token !== undefined) query.set("continuation-token", token);
      const text = await (await this.#call(`${this.#bucket}?${query}`, {})).text();
      for (const [, key = ""] of text.matchAll(/<Key>([^<]*)<\/Key>/g)) {
        names.push(plain(key).slice(this.#folder.length));
      }
      const [, next] = /<NextContinuationToken>([^<]*)</.exec(text) ?? [];
      token = next === undefined ? undefined : plain(next);
    } while (token !== undefined);
    return names.sort();
  }

  #url(name: string): string {
    const path = `${this.#folder}${name}`.split("/").map(encodeURIComponent).join("/");
    return `${this.#bucket}/${path}`;
  }

  async #call(url: string, init: RequestInit): Promise<Response> {
    return this.#checked(await this.#fetch(url, init));
  }

  /** Retries network errors once the server has responded, so a wrong address fails at once. */
  async #fetch(url: string, init: RequestInit): Promise<Response> {
    for (let attempt = 0; ; attempt += 1) {
      try {
        const response = await this.#client.fetch(url, init);
        this.#hasAnswered = true;
        return response;
      } catch (error) {
        if (!this.#hasAnswered || attempt === retriesMax) {
          throw new Error(`${new URL(url).origin} does not answer`, { cause: error });
        }
        await sleep(retryMs * 2 ** attempt);
      }
    }
  }

  async #checked(response: Response): Promise<Response> {
    if (response.ok) return response;
    const [, reason = response.statusText] = /<Message>([^<]*)</.exec(await response.text()) ?? [];
    throw new Error(`${this.location} answers ${response.status}: ${reason}`);
  }
}

/** Decodes XML entities. */
function plain(text: string): string {
  const entities: Readonly<Record<string, string>> = { lt: "<", gt: ">", quot: '"', apos: "'" };
  return text.replace(/&(\w+);/g, (_, name: string) => entities[name] ?? "&");
}
