export { sizeText } from "./size-text.ts";
export {
  alarmText,
  backupRemedy,
  isAtQuota,
  judgedKinds,
  type StoreAlarm,
  type StoreAlarmKind,
  storeAlarmKinds,
} from "./store-alarms.ts";
export { ownStoreHealth, PlatformReports, type StoreHealth } from "./store-health.ts";
