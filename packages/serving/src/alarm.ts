import { unconfirmedText } from "@meridian/tree";

/** The conditions on a node that require operator attention. */
export const alarmKinds = [
  "disk-low",
  "disk-full",
  "disk-exhausted",
  "disk-stalled",
  "disk-slow",
  "memory-low",
  "memory-full",
  "memory-exhausted",
  "connections-low",
  "connections-full",
  "files-damaged",
  "data-differs",
  "data-rebuilt",
  "dns-failing",
  "door-failing",
  "reader-slow",
  "restore-unconfirmed",
  "revisions-dropped",
  "site-slow",
  "store-limited",
  "value-lost",
] as const;

/** The name of an alarm condition. */
export type AlarmKind = (typeof alarmKinds)[number];

/** An alarm raised by a member, with one sentence that names the node, the cause and the remedy. */
export interface Alarm {
  readonly kind: AlarmKind;
  readonly text: string;
}

/** Describes an alarm of a node. `names` are the hosts, regions, stores or figures behind it. */
export function alarmOf(kind: AlarmKind, node: string, names: string = "its peers"): Alarm {
  const disk = "delete data or enlarge the disk";
  const memory = "delete data or add memory";
  const connections = "look for a client that leaks connections, or raise the limit of open files";
  const texts: Readonly<Record<AlarmKind, string>> = {
    "disk-low": `${node} is running out of disk space for writes: ${disk}`,
    "disk-full": `${node} has no disk space for writes that add data: ${disk}`,
    "disk-exhausted": `${node} has only reserved space left on its disk for writes: ${disk}`,
    "disk-stalled": `${node} cannot write to its disk, which is full or stalled`,
    "disk-slow": `${node} has a slow disk: stop other work on it, or move to a faster one`,
    "memory-low": `${node} is running out of memory for its tree: ${memory}`,
    "memory-full": `${node} has no memory for writes that add data: ${memory}`,
    "memory-exhausted": `${node} has no memory for changes from other regions: ${memory}`,
    "connections-low": `${node} is running out of headroom for connections: ${connections}`,
    "connections-full":
      `${node} has no headroom for connections ` + `and refuses clients: ${connections}`,
    "files-damaged": `${node} is rewriting damaged files: do not restart it, and check its disk`,
    "data-differs":
      `${node} serves nothing, because members with the same log hold different data: ` +
      'see "Members hold different data" in the manual before you stop a member',
    "data-rebuilt":
      `${node} gave up data that differed from the majority's: ` +
      "test the memory of its machine, and keep its log",
    "value-lost":
      `${node} cannot read a damaged value: check its disk; ` +
      "without other members, write or delete the key again, or restore a backup",
    "revisions-dropped":
      `${node} has dropped old revisions of ${names} for lack of space: ` +
      "compact the store more often, or add disk space and raise `limits.historyBytes`",
    // All nodes have the same sentence, which `status` then prints once.
    "restore-unconfirmed": unconfirmedText,
    "dns-failing": `${node} cannot resolve ${names}: check its DNS servers and their records`,
    "door-failing": `${node} cannot open or change its door of ${names}: see \`meridian store ls\``,
    "store-limited": `${node} limits ${names}`,
    "site-slow":
      `${node} avoids the lead, because it reaches a quorum in ${names}: ` +
      "check the links of its site for loss and delay",
    "reader-slow":
      `${node} delays writes by 2 s for the local strict reads of ${names}: ` +
      "restore that region, or take it out of the zones' `replicate`",
  };
  return { kind, text: texts[kind] };
}
