import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import { counted, hasCode, InputError } from "@meridian/input";

import { countNodes } from "../comparison.ts";
import type { CutOver, CutoverOptions } from "../cutover.ts";
import { holdersMsMax } from "../holders.ts";
import { MigrationError } from "../migration-error.ts";
import type { Move } from "../move.ts";
import { omissionsAt } from "../omissions.ts";
import { handOver, type NodesAccess, type RegionBackend } from "./authority.ts";
import { ownStore, stateNow } from "./source-backend.ts";

/** Options for a cutover from a backend. */
export interface BackendCutoverOptions {
  readonly access: NodesAccess;
  readonly abandonsSessions: boolean;
  readonly signal: AbortSignal;
  /** Resolves when the direct clients of the backend have stopped. */
  readonly writersStopped: (() => Promise<void>) | undefined;
  onHolders(text: string, leftMs: number): void;
  readonly onOmissions: CutoverOptions["onOmissions"];
  readonly onState: CutoverOptions["onState"];
  readonly onWaiting: (reason: string) => void;
}

const pollMs = 250;

/**
 * Cuts over from a backend by making the region itself the authority in a planned switch.
 * @throws {MigrationError} CONFLICT if the backend's own clients hold leases or sessions there.
 */
export async function cutOverBackend(
  meridian: Meridian,
  move: Move,
  backend: RegionBackend,
  options: BackendCutoverOptions,
): Promise<CutOver> {
  const { name, region } = backend;
  if (options.abandonsSessions) {
    const remedy = "move its clients to a door and omit --abandon-sessions";
    throw new InputError(
      `${name} is a backend of ${region}, so its sessions cannot be abandoned: ${remedy}`,
    );
  }
  const { answerMsMax = Infinity } = move;
  options.onOmissions(omissionsAt(backend));
  await options.writersStopped?.();
  await awaitHolders(backend, options, Math.min(holdersMsMax, answerMsMax));
  const nodes = await countNodes(meridian, move);
  if (options.signal.aborted) {
    throw new MigrationError("INTERRUPTED", "interrupted: the cutover was not performed");
  }
  const beganMs = Date.now();
  options.onState("unknown");
  try {
    const { access, onWaiting } = options;
    const { omissions } = await handOver(access, ownStore, backend, onWaiting, answerMsMax);
    return { nodes, pauseMs: Date.now() - beganMs, abandoned: 0, omissions };
  } catch (error) {
    if (hasCode(error, "CONFLICT") || hasCode(error, "PERMISSION_DENIED"))
      options.onState("not-cut-over");
    throw error;
  }
}

/**
 * Waits for the backend's leases and sessions to end. If any remain, the region rejects the cutover
 * and lists them.
 */
async function awaitHolders(
  backend: RegionBackend,
  options: BackendCutoverOptions,
  waitMs: number,
): Promise<void> {
  const untilMs = Date.now() + waitMs;
  for (; Date.now() < untilMs && !options.signal.aborted; await sleep(pollMs)) {
    const { holders = 0, authority } = (await stateNow(backend, options.access)) ?? {};
    if (holders === 0 || authority === ownStore) return;
    options.onHolders(
      `${counted(holders, "client")} with a lease or session`,
      untilMs - Date.now(),
    );
  }
}
