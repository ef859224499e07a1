export {
  alarmText,
  type StoreAlarm,
  type StoreAlarmKind,
  storeAlarmKinds,
} from "./store-alarms.ts";
export type { StoreHealth } from "./store-health.ts";
