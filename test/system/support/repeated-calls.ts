/** Repeats calls that are not idempotent, and that may take effect without an answer. */
import { type HomeMove, type Meridian, MeridianError } from "@meridian/client";

import { until } from "./condition.ts";

/** The new home, and the pause of writes if the caller was told of it. */
type Arrival = Pick<HomeMove, "to"> & Partial<Pick<HomeMove, "pauseMs">>;

/**
 * Moves a zone's home. If the new home cannot catch up in time, the old one resumes accepting
 * writes and the move is retried, as an operator would do.
 */
export function moveHome(client: Meridian, prefix: string, to: string): Promise<Arrival> {
  const move = (): Promise<Arrival> => client.zones.move(prefix, to);
  return untilMoved(client, prefix, move, (home) => home === to);
}

/** Lets the region with the best copy take a zone over from its `lost` home. */
export function takeOver(client: Meridian, prefix: string, lost: string): Promise<Arrival> {
  const move = (): Promise<Arrival> => client.zones.moveLost(prefix);
  return untilMoved(client, prefix, move, (home) => home !== lost);
}

/**
 * Repeats a move until it succeeds. Only after UNKNOWN does the zone table count instead, so a
 * definite failure of a move that happened fails the test.
 */
async function untilMoved(
  { zones }: Meridian,
  prefix: string,
  move: () => Promise<Arrival>,
  isGoal: (home: string) => boolean,
): Promise<Arrival> {
  let isInDoubt = false;
  const failures = new Set<string>();
  return await until(`${prefix} moves`, 60_000, async () => {
    if (isInDoubt) {
      const { prefix: shown = "", home = "", moving } = (await zones.show(prefix)) ?? {};
      if (moving !== undefined) return undefined;
      const to = home === "{region}" ? prefix.split("/")[shown.split("/").indexOf(home)] : home;
      if (to && isGoal(to)) return { to };
    }
    try {
      return await move();
    } catch (cause) {
      isInDoubt ||= cause instanceof MeridianError && cause.code === "UNKNOWN";
      // The first failure usually explains the later ones.
      throw new Error([...failures.add(String(cause))].join("\nthen "), { cause });
    }
  });
}

/**
 * Creates a node as soon as its cluster takes writes. NODE_EXISTS counts as success only after an
 * attempt whose outcome was UNKNOWN.
 */
export async function untilCreated(
  client: Meridian,
  deadlineMs: number,
  ...[path, ...rest]: Parameters<Meridian["create"]>
): Promise<void> {
  let isInDoubt = false;
  await until(`${path} is created`, deadlineMs, async () => {
    try {
      return await client.create(path, ...rest);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      isInDoubt ||= error.code === "UNKNOWN";
      if (isInDoubt && error.code === "NODE_EXISTS") return true;
      throw error;
    }
  });
}
