/**
 * The text that a bug report may hold: names and addresses that operators chose, and Meridian's own
 * words. A field is missing on purpose if it can hold the path of a client's znode, a name that a
 * client chose, a hash of a password, or the message of another system's error.
 */
import type { IEvent } from "@meridian/wire";
import { withListedText } from "./listed-text.ts";

const below = (parent: string, fields: string): string =>
  fields.replaceAll(/\S+/g, (field) => `${parent}.${field}`);

type Answer = "status" | "members" | "doors" | "usage" | "zones" | "stores";

const use = "node store resource";
const zoneBackup = "prefix cluster store state";
const storeReport = `
  name id protocol root home door.node door.state door.address limits.resource data.growthRefusal
  data.refusingQuotaAbove ${below("data.backup", zoneBackup)}`;

/** The listed fields of each answer, as `withListedText` takes them. */
export const reportFields: Readonly<Record<Answer, string>> = {
  status: `
    node region role group cluster state leader partitionState version digest admission platform
    unmirrored lacking laggingMembers away unpurged writeRefusal heldBy logLevel
    mirrors.origin members.node members.state alarms.kind alarms.text alarms.store
    ${below("backends", "name root state authority successor")}
    ${below("backups.zones", zoneBackup)} ${below("stores.stores", storeReport)}`,
  members: below(
    "membership",
    `cluster toldBy leader heldBy heardRegions
    ${below("members", "node region role group address addressFrom.* standing state")}`,
  ),
  doors: `
    platformName closed.store ${below("doors", "system address root store")} ${below("uses", use)}`,
  usage: "node region operations.operation links.from links.to vitals.errors.code bounds.resource",
  zones: `
    prefix consistency home conflict replicate priority degraded residency outside acks acksShort
    edge strictReads moving.to moving.id moved.from copiedBy stores.*`,
  stores: `
    name protocol root home endpoints id state strictReads
    ${below("uses", use)} ${below("facts.backup", zoneBackup)}
    ${below("health", "name protocol home verdict alarms.kind alarms.level doors.node doors.state")}
    ${below("health.data.backup", zoneBackup)}`,
};

/** Kinds of events whose cause is in Meridian's words. An alarm's cause is any error's message. */
const withOwnCause = ["election", "failover", "node", "partition", "session"];
/** Kinds whose text is. A note has its caller's words, and a violation can name a znode. */
const withOwnText = [...withOwnCause, "alarm", "membership", "operator", "store", "zones"];

/** Copies an event for a bug report. */
export function reportedEvent(event: IEvent): IEvent {
  const text = withOwnText.includes(event.kind) ? "key text" : "";
  const cause = withOwnCause.includes(event.kind) ? "cause" : "";
  return withListedText(event, `kind level region ${text} ${cause}`);
}
