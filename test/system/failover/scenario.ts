import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { TestContext } from "vitest";

import { whyNoWan } from "../../wan/wan.ts";
import { root } from "../support/program.ts";
import type { scenarios } from "./isolated.ts";

/** Whether the tests run at their full lengths. */
export const isFull = process.env["MERIDIAN_FAILOVER"] === "full";
/** The options of a test that has a full length. */
export const limit = isFull ? { timeout: 3_600_000 } : {};

/** Returns how long a condition lasts, which is ten minutes at full length. */
export function lengthMs(shortMs: number): number {
  return isFull ? 600_000 : shortMs;
}

/** Runs a scenario in a process whose network reaches only the fleet. Rejects if it fails. */
export async function expectToPass<Name extends keyof typeof scenarios>(
  { skip, signal }: TestContext,
  name: Name,
  ...args: Parameters<(typeof scenarios)[Name]>
): Promise<void> {
  const reason = whyNoWan();
  if (reason !== undefined) skip(reason);
  const program = [process.execPath, join(import.meta.dirname, "isolated.ts")];
  const words = ["--net", ...program, name, JSON.stringify(args)];
  const child = spawn("unshare", words, { cwd: root, signal });
  child.stdout.on("data", (figures: Buffer) => console.info(figures.toString().trimEnd()));
  const [complaint] = await Promise.all([text(child.stderr), once(child, "close")]);
  if (child.exitCode !== 0) throw new Error(complaint);
}
