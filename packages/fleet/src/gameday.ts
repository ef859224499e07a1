export { runGameday } from "./gameday/gameday.ts";
export type { LoadResult } from "./gameday/load.ts";
export type { DoneStep } from "./gameday/play.ts";
