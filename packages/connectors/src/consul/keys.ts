import { answerMsMax, type ConsulAnswer, type ConsulConnection, keyUrl } from "./connection.ts";

/** Timeout of a blocking query, and so the delay of a change that does not raise the index. */
const waitMs = 2_000;
/** Consul's limit of operations per transaction. */
export const operationsMax = 64;

/** A key-value pair as Consul returns it. */
export interface ConsulPair {
  readonly Key: string;
  /** The value in base64, or null if it is empty. */
  readonly Value: string | null;
  /** An opaque 64-bit number set by the writer, in decimal. */
  readonly Flags: string;
  /** Index of the key's last modification. */
  readonly ModifyIndex: number;
  readonly CreateIndex: number;
  /** The session that holds the key as a lock. */
  readonly Session?: string;
}

/** A listing of keys from a Consul agent. */
export interface ConsulListing {
  readonly pairs: readonly ConsulPair[];
  /** Index of the last change to any of the keys. */
  readonly index: number;
}

/** Consul's response to a transaction. */
export interface TransactionAnswer {
  readonly Results: readonly { readonly KV: ConsulPair }[] | null;
  readonly Errors: readonly { readonly OpIndex: number; readonly What: string }[] | null;
}

/**
 * Lists all keys with a prefix.
 * @throws {Error} if Consul hides some of them from the token.
 */
export async function listKeys(
  connection: ConsulConnection,
  prefix: string,
): Promise<ConsulListing> {
  const answer = await connection.ask(`${keyUrl(prefix)}?recurse&consistent`);
  if (answer.isFiltered) {
    throw new Error(
      `Consul hides keys from this token: grant it read access to all of "${prefix}"`,
    );
  }
  // Consul denies a forbidden read of a single key, but returns 404 for a forbidden listing.
  if (answer.status === 404) await readKey(connection, prefix || "meridian");
  return { pairs: pairsOf(answer), index: answer.index };
}

/** Reads one key, or returns undefined if it does not exist. */
export async function readKey(
  connection: ConsulConnection,
  key: string,
): Promise<ConsulPair | undefined> {
  return pairsOf(await connection.ask(`${keyUrl(key)}?consistent`))[0];
}

/**
 * Returns one of the keys that the token may not read, if there is any. The keys go into a
 * transaction, since Consul's router redirects or rejects URLs with `//`, `..` and the like.
 */
export async function deniedOf(
  connection: ConsulConnection,
  keys: readonly string[],
): Promise<string | undefined> {
  for (let from = 0; from < keys.length; from += operationsMax) {
    const some = keys.slice(from, from + operationsMax);
    // Unlike `check-not-exists`, this check requires no write permission.
    const body = JSON.stringify(some.map((Key) => ({ KV: { Verb: "check-index", Key } })));
    const denial = (await transact(connection, body)).Errors?.find(({ What }) => isDenial(What));
    if (denial !== undefined) return some[denial.OpIndex];
  }
  return undefined;
}

/** Sends an encoded transaction. */
export async function transact(
  connection: ConsulConnection,
  body: string,
): Promise<TransactionAnswer> {
  const answer = await connection.ask("/v1/txn", { method: "PUT", body });
  return JSON.parse(answer.body.toString()) as TransactionAnswer;
}

/** Whether a message of Consul says that the token lacks a permission. */
export function isDenial(message: string): boolean {
  return /permission denied/i.test(message);
}

/**
 * Returns the index of the keys with a prefix, and whether there are none. With `after`, blocks for
 * up to a few seconds until the index exceeds it. Does not transfer the values.
 */
export async function indexOf(
  connection: ConsulConnection,
  prefix: string,
  after?: number,
): Promise<{ readonly index: number; readonly isEmpty: boolean }> {
  const blocking = after === undefined ? "" : `&index=${after}&wait=${waitMs}ms`;
  const url = `${keyUrl(prefix)}?keys&separator=/&consistent${blocking}`;
  const { index, status } = await connection.ask(url, { withinMs: answerMsMax + waitMs });
  return { index, isEmpty: status === 404 };
}

/** Decodes the value of a pair. */
export function valueOf({ Value }: ConsulPair): Buffer {
  return Buffer.from(Value ?? "", "base64");
}

/** Encodes a request, converting its `Flags` from strings to the numbers that Consul expects. */
export function encodeWithFlags(request: unknown): string {
  return JSON.stringify(request).replaceAll(/([{,]"Flags":)"(\d+)"/g, "$1$2");
}

/**
 * Parses the pairs. Plain `JSON.parse` would round large flags, such as those of Consul's locks.
 */
function pairsOf({ status, body }: ConsulAnswer): readonly ConsulPair[] {
  if (status === 404) return [];
  return JSON.parse(body.toString().replaceAll(/("Flags": ?)(\d+)/g, '$1"$2"')) as ConsulPair[];
}
