import type { IStoreHealth } from "@meridian/wire";
import type { StoreAlarm } from "./store-alarms.ts";

/** A `StoreHealth` of the admin API, where its fields are described. */
export interface StoreHealth extends IStoreHealth {
  readonly verdict: "good" | "warning" | "bad" | "unknown";
  readonly alarms: StoreAlarm[];
}
