/** Data as in a Kubernetes cluster. */
import { randomBytes, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import type { EtcdClient } from "./etcd-client.ts";

const noise = randomBytes(2 ** 22);
const podsPerTransaction = 50;

export interface Put {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly lease?: unknown;
}

/** A put whose value cannot be compressed. */
export function putOf(key: string, bytes: number): Put {
  const from = randomInt(noise.length - bytes);
  return { key: Buffer.from(key), value: noise.subarray(from, from + bytes) };
}

/** A pod of 5 to 10 KB. */
export function podOf(prefix: string, number: number): Put {
  const key = `${prefix}pods/team-${number % 500}/web-5d9c7b6f4-${number.toString(36)}`;
  return putOf(key, 5_000 + ((number * 37) % 5_000));
}

/** Writes pods, in eight transactions at a time. */
export async function fill(
  client: EtcdClient,
  { prefix, count }: { readonly prefix: string; readonly count: number },
  onWritten: (put: Put, revision: number) => void = () => {},
): Promise<void> {
  let next = 0;
  const lanes = Array.from({ length: 8 }, async () => {
    while (next < count) {
      const length = Math.min(podsPerTransaction, count - next);
      const puts = Array.from({ length }, () => podOf(prefix, next++));
      const revision = await putUntilTaken(client, puts);
      for (const put of puts) onWritten(put, revision);
    }
  });
  await Promise.all(lanes);
}

/** A fill writes as fast as it can, so it must slow down when a server says so. */
async function putUntilTaken(client: EtcdClient, puts: readonly Put[]): Promise<number> {
  for (let left = 30; ; left -= 1) {
    try {
      return await client.put(puts);
    } catch (error) {
      if (left === 0 || !String(error).includes("too many requests")) throw error;
      console.error(`  the fill is refused, and waits a second: ${String(puts[0]?.key)}`);
      await sleep(1_000);
    }
  }
}
