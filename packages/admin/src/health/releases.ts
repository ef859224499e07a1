import type { FleetStatus } from "../fleet-status.ts";
import { fault, type Finding } from "./finding.ts";

/** The only earlier release whose nodes work beside this one's. */
export const previousRelease = "0.6.0";

/** Negative if a version is older than the previous release, 0 if it is that, else positive. */
export function comparedToPrevious(version: string): number {
  return version.localeCompare(previousRelease, "en", { numeric: true });
}

/**
 * The nodes whose release no longer works with the others. They still answer an operator, so
 * without this finding they would look as if the network had cut them off.
 */
export function outdatedNodes({ nodes }: FleetStatus): readonly Finding[] {
  const known = nodes.flatMap(({ node, status }) => (status?.version ? { ...status, node } : []));
  const upgraded = known.filter(({ version }) => comparedToPrevious(version) > 0);
  const [first] = upgraded;
  if (first === undefined) return [];
  // An edge has nothing to finalize, and a member that has yet to join has no configuration.
  const isFinalized = upgraded.some(({ node, leader, role, lacking }) => {
    return node === leader && role !== "edge" && lacking.length === 0;
  });
  return known.flatMap(({ node, version }) => {
    const order = comparedToPrevious(version);
    if (order > 0 || (order === 0 && !isFinalized)) return [];
    const cause = `${node} runs ${version}, which the upgraded nodes do not work with`;
    return fault("upgrade", node, `${cause}: install ${first.version} on it, and restart it`);
  });
}
