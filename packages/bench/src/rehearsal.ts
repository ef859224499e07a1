import { standardKeys, standardValueBytes } from "./row.ts";
import { runSupervised } from "./supervised-load.ts";
import type { System } from "./system.ts";
import type { Workload } from "./workload.ts";

interface RehearsalOptions {
  readonly warmUpSeconds: number;
  readonly signal: AbortSignal;
}

const load = {
  connections: 10,
  outstanding: 500,
  valueBytes: standardValueBytes,
  keys: standardKeys,
  warmUpSeconds: 0,
};

/** A load, and the share of the sustained time that it takes. */
type Phase = Pick<Workload, "kind" | "connections" | "outstanding"> & { readonly share: number };

const loneWrites = { kind: "write", connections: 1, outstanding: 1 } as const;

/**
 * The sustained load, which has every kind of request whose rate is measured. Most of it has few
 * requests outstanding, because a batch runs most of its code only once.
 */
const phases: readonly Phase[] = [
  { kind: "write", connections: 10, outstanding: 1_000, share: 0.1 },
  { kind: "read", connections: 10, outstanding: 1_000, share: 0.1 },
  { kind: "strict-read", connections: 16, outstanding: 16, share: 0.15 },
  { kind: "lock", connections: 4, outstanding: 4, share: 0.15 },
  { kind: "write", connections: 16, outstanding: 16, share: 0.15 },
  { ...loneWrites, share: 0.35 },
];

/**
 * Puts load on a new cluster, so that its servers and its loader compile their busiest code.
 * Runs `rehearseBatches`, and then single writes for eight times `warmUpSeconds`.
 */
export async function rehearse(system: System, options: RehearsalOptions): Promise<void> {
  const { warmUpSeconds, signal } = options;
  // The floor has no keys to create or read.
  if (system.name !== "floor") await rehearseBatches(system, options);
  if (warmUpSeconds === 0) return;
  // Pipelined writes form only a few batches, so the per-batch code is still cold.
  await runSupervised(system, { ...load, ...loneWrites, seconds: 8 * warmUpSeconds }, { signal });
}

/** Keeps a rehearsed cluster under load for `seconds`. The floor gets only single writes. */
export async function sustainLoad(
  system: System,
  seconds: number,
  signal: AbortSignal,
): Promise<void> {
  const due = system.name === "floor" ? [{ ...loneWrites, share: 1 }] : phases;
  for (const { share, ...phase } of due) {
    await runSupervised(system, { ...load, ...phase, seconds: share * seconds }, { signal });
  }
}

/**
 * Creates the standard keys. Then runs pipelined writes for twice `warmUpSeconds`, and reads for
 * `warmUpSeconds`. This suffices for a trial that does not measure single writes.
 */
export async function rehearseBatches(
  system: System,
  { warmUpSeconds, signal }: RehearsalOptions,
): Promise<void> {
  await runSupervised(system, { ...load, kind: "create", connections: 1, seconds: 0 }, { signal });
  if (warmUpSeconds === 0) return;
  await runSupervised(system, { ...load, kind: "write", seconds: 2 * warmUpSeconds }, { signal });
  await runSupervised(system, { ...load, kind: "read", seconds: warmUpSeconds }, { signal });
}
