/** What can be wrong with a store, most severe first. */
export const storeAlarmKinds = [
  "full",
  "torn",
  "backup",
  "door-down",
  "certificate-expiring",
  "throttled",
  "nearly-full",
  "uncompacted",
] as const;

/** The name of a store's alarm. */
export type StoreAlarmKind = (typeof storeAlarmKinds)[number];

/** A `StoreAlarm` of the admin API. */
export interface StoreAlarm {
  readonly kind: StoreAlarmKind;
  /** "bad" if clients or data are affected. A warning changes no exit code. */
  readonly level: "bad" | "warning";
  /** What is wrong, as a clause that names the store. */
  readonly cause: string;
  readonly remedy: string;
}

/** An alarm as one sentence. */
export function alarmText({ cause, remedy }: Pick<StoreAlarm, "cause" | "remedy">): string {
  return `${cause}: ${remedy}`;
}
