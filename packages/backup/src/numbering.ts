import type { Meridian, MultiOperation, Stat } from "@meridian/client";
import { OperatorError } from "@meridian/input";
import { Change, type IChange } from "@meridian/wire";

import type { NodeRecord } from "./archive/format.ts";

/** The client methods needed to advance a node's sequence counter. */
export type NumberingClient = Pick<Meridian, "exists" | "multi">;

/** Length of a sequential node's numeric suffix. */
const digits = 10;
/**
 * Maximum number of sequence numbers that one multi consumes. Each requires a create and a delete.
 */
export const numbersAtOnceMax: number = 64;
/**
 * Maximum number of sequence numbers to skip; skipping more would take minutes. Larger suffixes are
 * usually not sequence numbers, but values such as phone numbers.
 */
const passedMax = 100_000;
/** Maximum number of consecutive attempts, since other clients may create children concurrently. */
const triesMax = 10;

/**
 * Advances each parent's sequence counter past its restored children. A recreated parent counts
 * from 0, so new sequential nodes would sort before the restored ones and later collide with them.
 * Returns the parents for which this failed, with the reason.
 */
export async function numberAbove(
  meridian: NumberingClient,
  children: readonly NodeRecord[],
): Promise<readonly (readonly [parent: string, reason: string])[]> {
  const used = new Map<string, number[]>();
  for (const { path, ephemeral } of children) {
    const number = /[^/](\d{10})$/.exec(path)?.[1];
    if (number === undefined || ephemeral === true) continue;
    const parent = path.slice(0, path.lastIndexOf("/")) || "/";
    used.getOrInsert(parent, []).push(Number(number));
  }
  const failures: (readonly [string, string])[] = [];
  for (const [parent, numbers] of used) {
    const reason = await passOver(meridian, parent, numbers);
    if (reason !== undefined) failures.push([parent, reason]);
  }
  return failures;
}

/**
 * Advances a new node's sequence counter to `next`.
 * @throws {Error} if the counter is still below `next` afterwards.
 */
export async function skipTo(meridian: NumberingClient, path: string, next: number): Promise<void> {
  const reason =
    next > passedMax ? "the counter is too large" : await passOver(meridian, path, [next - 1]);
  if (reason === undefined) return;
  throw new Error(
    `the znode was created, but its sequence counter could not be advanced to ${next}: ${reason}`,
  );
}

/**
 * Returns the next sequence number of a backed-up node, or undefined if the node has no counter or
 * the number is unknown.
 */
export function nextNumberOf(node: NodeRecord): number | undefined {
  const { stat, stamp, sequenceOffset } = exactOf(node);
  // Only nodes in eventual zones have a stamp.
  if (stat === undefined || stamp !== undefined) return undefined;
  return Math.ceil(nextNumber(stat)) + Math.max(0, sequenceOffset);
}

/** A backed-up node in the platform's own terms. It has no Stat if the backup predates those. */
export function exactOf({ path, exact = "" }: NodeRecord): IChange {
  try {
    return Change.decode(Buffer.from(exact, "base64"));
  } catch (cause) {
    const message = `the backup's record of ${path.slice(0, 200)} is damaged; use another backup`;
    throw new OperatorError("CORRUPT", message, { cause });
  }
}

/** Advances the parent's sequence counter past `numbers`. Returns an error message on failure. */
async function passOver(
  meridian: NumberingClient,
  parent: string,
  numbers: readonly number[],
): Promise<string | undefined> {
  let tries = 0;
  for (;;) {
    const { stat } = await meridian.exists(parent, { consistency: "regional" });
    const present = nextNumber(stat);
    const near = numbers.filter((number) => number >= present && number < present + passedMax);
    if (stat === undefined || near.length === 0) return undefined;
    const missing = near.reduce((most, number) => Math.max(most, number), 0) + 1 - present;
    try {
      const count = Math.min(missing, numbersAtOnceMax);
      await meridian.multi(usingNumbers(parent, "passed-", present, count));
      tries = 0;
    } catch (error) {
      const { code, message } = error as Error & { readonly code?: string };
      // Eventual zones have no sequential nodes.
      if (code === "UNSUPPORTED") return undefined;
      tries += 1;
      if (tries === triesMax) return message;
    }
  }
}

/** The sequence number that a node assigns to its next sequential child. */
export function nextNumber(parent: Pick<Stat, "cversion" | "numChildren"> | undefined): number {
  // `cversion` counts each existing child once and each deleted child twice.
  return ((parent?.cversion ?? 0) + (parent?.numChildren ?? 0)) / 2;
}

/**
 * Builds a multi that consumes `count` sequence numbers by creating and deleting sequential
 * children. `from` is the next sequence number, and `name` is the children's name prefix.
 */
export function usingNumbers(
  parent: string,
  name: string,
  from: number,
  count: number,
): readonly MultiOperation[] {
  const prefix = `${parent === "/" ? "" : parent}/${name}`;
  const numbers = Array.from({ length: count }, (_, at) => from + at);
  return [
    ...numbers.map((): MultiOperation => ({ kind: "create", path: prefix, sequential: true })),
    ...numbers.map((number): MultiOperation => {
      return { kind: "delete", path: prefix + String(number).padStart(digits, "0") };
    }),
  ];
}
