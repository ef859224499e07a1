import type { StoreUses } from "@meridian/control";
import { visible } from "@meridian/input";
import type { EventJournal } from "@meridian/metrics";
import { type Alarm, alarmOf } from "@meridian/serving";
import type { ConnectionAccount, Services } from "@meridian/transport";
import { isTenant, type Tree } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "./log.ts";

/** Maximum number of `store-limited` alarms of a node. The metrics have all stores. */
const limitsMax = 8;

/** An alarm that is due, with the level of its event and the fields of its log line. */
export interface Condition extends Alarm {
  readonly level: "warning" | "bad";
  readonly fields: object;
  /** Tells it from other conditions of its kind that may hold at the same time. */
  readonly about?: string;
  /** The store that it is about. */
  readonly store?: string;
  /** Whether a store has an alarm for the same cause, whose event stands for both. */
  readonly hasStoreEvent?: boolean;
  /** Replaces `text` for tenants, who may read the status but not each other's callers. */
  readonly tenantText?: string;
}

/** An alarm about a node's process, of which its tier knows nothing. */
export class ProcessAlarm {
  /** By the key of its event. */
  #raised: ReadonlyMap<string, Condition> = new Map();
  readonly #keyPrefix: string;
  readonly #place: Pick<NodeConfig, "node" | "region">;
  readonly #log: Log;
  readonly #journal: EventJournal;

  constructor(
    subject: string,
    place: Pick<NodeConfig, "node" | "region">,
    { log, journal }: { readonly log: Log; readonly journal: EventJournal },
  ) {
    this.#keyPrefix = `${subject}/`;
    this.#place = place;
    this.#log = log;
    this.#journal = journal;
    // An earlier run may have ended with the alarm raised.
    journal.end(this.#keyPrefix);
  }

  /** Raises these conditions and clears the others. It logs and records each start and end. */
  set(...conditions: readonly (Condition | undefined)[]): void {
    const before = this.#raised;
    const { node, region } = this.#place;
    const keyOf = ({ kind, about }: Condition): string =>
      `${this.#keyPrefix}${node}/${about ?? kind.replace(/^\w+-/, "")}/`;
    this.#raised = new Map(conditions.flatMap((it) => (it ? [[keyOf(it), it] as const] : [])));
    for (const [key, { kind, about }] of before) {
      if (this.#raised.has(key)) continue;
      this.#journal.end(key);
      this.#log.info({ alarm: kind, ...(about && { about }) }, "alarm cleared");
    }
    for (const [key, { kind, text, level, fields, hasStoreEvent }] of this.#raised) {
      if (before.has(key)) continue;
      this.#log.warn({ alarm: kind, ...fields }, text);
      if (!hasStoreEvent) this.#journal.begin({ key, kind: "alarm", level, text, region });
    }
  }

  /** Extends a node's services to report the alarm in its status. */
  reportedBy(services: Services): Services {
    const { admin } = services;
    if (admin === undefined) return services;
    const status: typeof admin.status = async (caller) => {
      const own = await admin.status(caller);
      const raised = [...this.#raised.values()].map(({ kind, text, store, tenantText = text }) => {
        return { kind, store, text: isTenant(caller.identities ?? []) ? tenantText : text };
      });
      return raised.length > 0 ? { ...own, alarms: [...(own.alarms ?? []), ...raised] } : own;
    };
    return { ...services, admin: { ...admin, status } };
  }
}

/** The condition of a process that has little or no room for more clients. */
export function crowdingOf(account: ConnectionAccount, node: string): Condition | undefined {
  const { room, ...fields } = account.look();
  if (room === "ample") return undefined;
  const level = room === "low" ? "warning" : "bad";
  return { ...alarmOf(`connections-${room}`, node), level, fields };
}

/** The condition of a node that serves only admins, until one confirms a restore. */
export function unconfirmedOf(tree: Tree | undefined, node: string): Condition | undefined {
  if (tree?.isUnconfirmed !== true) return undefined;
  return { ...alarmOf("restore-unconfirmed", node), level: "bad", fields: {} };
}

/** A condition for each store and resource at its limit. */
export function limitedStoresOf(uses: StoreUses, node: string): readonly Condition[] {
  const limited = uses.all().filter(({ isAtLimit }) => isAtLimit);
  return limited.slice(0, limitsMax).map((use) => {
    const { store, resource, caller, count } = use;
    const about = `${resource} of ${store}`;
    const fields = { store, resource, caller, count };
    const { kind, text } = uses.alarmOf(use, node);
    const tenantText = uses.alarmOf({ ...use, caller: "" }, node).text;
    const condition = { kind, text: visible(text), tenantText, about, store, fields };
    return { ...condition, level: "warning", hasStoreEvent: uses.hasRecord(use) };
  });
}
