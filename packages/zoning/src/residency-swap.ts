import { MeridianError, type OperationOptions } from "@meridian/wire";
import { shell, type ZoneSettings } from "@meridian/zones";
import type { PlatformAccess } from "./access.ts";
import { readZones } from "./zone-file.ts";
import type { ZonePlan } from "./zone-plan.ts";

/** How long a caller without a deadline waits for the new regions' copies. */
const defaultWaitMs = 60_000;

/**
 * The entry that has the servers carry an eventual zone to other regions. It is undefined unless
 * the change leaves none of the present ones.
 */
export function swapping({ before, after }: ZonePlan): ZoneSettings | undefined {
  if (before?.consistency !== "eventual" || after?.consistency !== "eventual") return undefined;
  const { residency: old = "all" } = before;
  const { residency: next = "all" } = after;
  if (old === "all" || next === "all" || next.some((it) => old.includes(it))) return undefined;
  return { ...after, residency: [...old, ...next], nextResidency: next };
}

/**
 * Waits until the servers have ended such a change.
 * @throws {MeridianError} UNKNOWN if that takes longer than the deadline.
 */
export async function awaitSwap(
  context: PlatformAccess,
  prefix: string,
  options: OperationOptions,
): Promise<void> {
  const { client, runtime } = context;
  const untilMs = runtime.nowMs() + (options.deadlineMs ?? defaultWaitMs);
  const backoff = context.backoff();
  const message =
    `${prefix} may still be in its old regions, which it leaves once the new ones have all data: ` +
    shell`see \`meridian zone show ${prefix}\``;
  const unfinished = (cause?: unknown): never => {
    throw new MeridianError("UNKNOWN", message, { cause });
  };
  while (runtime.nowMs() < untilMs) {
    await backoff.wait(undefined, options.signal).catch(unfinished);
    const { zones } = await readZones(client, options).catch(unfinished);
    if (zones.find((zone) => zone.prefix === prefix)?.nextResidency === undefined) return;
  }
  unfinished();
}
