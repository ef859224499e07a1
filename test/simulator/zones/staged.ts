import type { Watch } from "@meridian/client";
import { Stage, type StageShape } from "../writers/stage.ts";
import { homeIn } from "./policy.ts";

/** The regions. */
export const [a, b, c] = ["us-west", "eu-west", "apac"];

/** The smallest platform, with the zone /z. */
export async function staged(zone: object = homeIn(a), shape: Partial<StageShape> = {}) {
  const arrived: Buffer[] = [];
  const small = { globalVoters: 1, regionalVoters: 1, ...shape };
  const stage = new Stage(3, small, (_, bytes) => arrived.push(bytes));
  await stage.start([{ prefix: "/z", ...zone }]);
  await stage.scene.run(2_000);
  const link = (one: string, other: string, state: { cut?: boolean; delayMs?: number }): void =>
    stage.scene.link(stage.group(one).names, stage.group(other).names, state);
  const run = (ms: number) => stage.scene.run(ms);
  const at = (region: string) => stage.client(region).client;
  const closed = () => stage.group("global").leader?.tree.holding.zones.placements.closed ?? [];
  return { stage, arrived, link, run, at, closed, client: at(a), done: stage.done.bind(stage) };
}

/** A list that grows with the events of a watch, and ends with its error. */
export function eventsOf(watch: Watch): readonly string[] {
  const told: string[] = [];
  void (async () => {
    for await (const { kind, path } of watch) told.push(`${kind} ${path}`);
  })().catch((error: { code: string }) => told.push(error.code));
  return told;
}
