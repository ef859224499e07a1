import type { StoreRecord } from "@meridian/tree";
import { blocked } from "@meridian/wire";
import { shell } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";
import { allows, hostsAmong, type NodeDoors } from "./node-doors.ts";

/**
 * The wanted port or, for 0, the lowest unused one of the range that the most nodes allow. No port
 * of an earlier store is chosen, since that store's programs may still run.
 * @throws {MeridianError} BAD_ARGUMENTS if there is none.
 */
export function choosePort(
  wanted: number,
  table: readonly StoreRecord[],
  nodes: readonly NodeDoors[],
): number {
  const ranges = hostsAmong(nodes);
  const silent = nodes.filter(({ doors }) => doors === undefined).map(({ node }) => node);
  if (ranges.length === 0 && silent.length > 0)
    throw blocked(
      "no node that responds allows ports for stores: set `doors.ports` in the fleet file, " +
        `or wait for ${silent.join(", ")}`,
    );
  if (ranges.length === 0)
    throw blocked("no node allows ports for stores: set `doors.ports` in the fleet file");
  const countAt = (port: number): number => ranges.filter((it) => allows(it, port)).length;
  if (wanted !== 0 && countAt(wanted) > 0) return wanted;
  const all = [...new Set(ranges.map((it) => `${it.firstPort}-${it.lastPort}`))].join(", ");
  if (wanted !== 0) throw refused(`no node allows port ${wanted}; \`doors.ports\` allows ${all}`);
  const used = portsIn(table);
  const [free] = [...ranges.map((it) => it.firstPort), ...[...used].map((port) => port + 1)]
    .filter((port) => !used.has(port) && countAt(port) > 0)
    .sort((a, b) => countAt(b) - countAt(a) || a - b);
  if (free !== undefined) return free;
  const old = table.find(({ state, port }) => state === "deleted" && countAt(port) > 0);
  const reuse = old
    ? shell`, or use --port ${old.port} once no program of ${old.name} dials it`
    : "";
  throw blocked(`all ports for stores are taken (${all}): widen \`doors.ports\`${reuse}`);
}

/**
 * Another unused port on the same nodes, for a chosen one that another program holds. The steps
 * double, so that a creation fails soon if two nodes share a host and thus every port.
 */
export function portAfter(
  busy: number,
  table: readonly StoreRecord[],
  nodes: readonly NodeDoors[],
): number | undefined {
  const ranges = nodes.flatMap(({ doors }) => (doors && allows(doors, busy) ? doors : []));
  if (ranges.length === 0) return undefined;
  const first = Math.max(...ranges.map((it) => it.firstPort));
  const length = Math.min(...ranges.map((it) => it.lastPort)) - first + 1;
  const used = portsIn(table);
  const unused = Array.from({ length }, (_, at) => first + at).filter((port) => !used.has(port));
  const later = unused.filter((port) => port > busy);
  return later[unused.length - later.length] ?? later.at(-1);
}

/** A removed store that returns at another port has only the new store's record meanwhile. */
function portsIn(table: readonly StoreRecord[]): ReadonlySet<number> {
  return new Set(table.flatMap(({ port, creation }) => [port, creation?.revives?.port ?? port]));
}
