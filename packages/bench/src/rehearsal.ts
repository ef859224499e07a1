import { standardKeys, standardValueBytes } from "./row.ts";
import { runSupervised } from "./supervised-load.ts";
import type { System } from "./system.ts";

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

/**
 * Puts load on a new cluster until the JIT compilers of its servers and its loader have warmed up.
 * Runs `rehearseBatches`, and then single writes for eight times `warmUpSeconds`.
 */
export async function rehearse(system: System, options: RehearsalOptions): Promise<void> {
  const { warmUpSeconds, signal } = options;
  // The floor has no keys to create or read.
  if (system.name !== "floor") await rehearseBatches(system, options);
  if (warmUpSeconds === 0) return;
  // Pipelined writes form only a few batches, so the per-batch code is still cold.
  const single = { ...load, connections: 1, outstanding: 1 };
  await runSupervised(system, { ...single, kind: "write", seconds: 8 * warmUpSeconds }, { signal });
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
