import type { BackendLink } from "../backend-link.ts";
import { type FailoverPolicy, ownStore } from "../root-plan.ts";

/**
 * A backend that has left a request unanswered for longer than this cannot become the authority.
 */
const silentMsMax = 1_000;
/**
 * Maximum number of nodes that the next authority may be missing. Writes wait while it receives
 * them.
 */
const waitingMax = 500;

/**
 * Returns the reason the policy requires a failover from this authority, or undefined if it does
 * not.
 */
export function incidentOf(link: BackendLink, policy: FailoverPolicy): string | undefined {
  const { silentMs, failures } = link.health;
  if (silentMs >= policy.latencyMs) return link.reason || silence(silentMs);
  if (failures < policy.errors || link.state === "connected") return undefined;
  return `${failures} connection attempts have failed: ${link.reason}`;
}

/** Describes an unresponsive backend. */
export function silence(ms: number): string {
  return `it has not responded for ${Math.floor(ms / 1_000)} s`;
}

/**
 * Returns the store to fail over to: the first of `names` that is up to date, or else the first
 * that responds. A store that is known not to be faithful is passed by.
 */
export function successorOf(
  names: readonly string[],
  links: ReadonlyMap<string, BackendLink>,
): string | undefined {
  const fit = names.filter((name) => {
    return name === ownStore || (answers(links.get(name)) && !flawOf(links.get(name)));
  });
  return fit.find((name) => lagOf(links.get(name)) === undefined) ?? fit[0];
}

/** Names a node that keeps a backend from being faithful, or returns undefined if there is none. */
export function flawOf(link: BackendLink | undefined): string | undefined {
  const [node] = link?.kept.listed ?? [];
  return node && `${link?.backend.name} is not faithful: ${node.path} ${node.reason}`;
}

/**
 * The condition that a planned change to a backend must wait for, or undefined if there is none.
 */
export function lagOf(
  link: BackendLink | undefined,
  lagMax: number = waitingMax,
): string | undefined {
  if (link === undefined) return undefined;
  const { backend, state, reason, waiting, health } = link;
  if (state === "away") return `${backend.name} is unreachable: ${reason}`;
  if (state !== "connected") return `${backend.name} is still being compared with the tree`;
  if (!answers(link)) return `${backend.name}: ${silence(health.silentMs)}`;
  return waiting > lagMax ? `${backend.name} is missing ${waiting} nodes` : undefined;
}

/** Whether a backend is connected and responds promptly. */
export function answers(link: BackendLink | undefined): boolean {
  return link !== undefined && link.health.isUp && link.health.silentMs <= silentMsMax;
}
