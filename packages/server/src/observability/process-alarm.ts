import type { EventJournal } from "@meridian/metrics";
import { type Alarm, alarmOf } from "@meridian/serving";
import type { ConnectionAccount, Services } from "@meridian/transport";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "./log.ts";

/** An alarm that is due, with the level of its event and the fields of its log line. */
export interface Condition extends Alarm {
  readonly level: "warning" | "bad";
  readonly fields: object;
}

/** An alarm about a node's process, of which its tier knows nothing. */
export class ProcessAlarm {
  #raised: Alarm | undefined;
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

  /** Raises or clears the alarm, and logs and records a change of its kind. */
  set(condition: Condition | undefined): void {
    const before = this.#raised;
    this.#raised = condition && { kind: condition.kind, text: condition.text };
    if (condition?.kind === before?.kind) return;
    this.#journal.end(this.#keyPrefix);
    if (before !== undefined) this.#log.info({ alarm: before.kind }, "alarm cleared");
    if (condition === undefined) return;
    const { kind, text, level, fields } = condition;
    const { node, region } = this.#place;
    this.#log.warn({ alarm: kind, ...fields }, text);
    const key = `${this.#keyPrefix}${node}/${kind.replace(/^\w+-/, "")}/`;
    this.#journal.begin({ key, kind: "alarm", level, text, region });
  }

  /** Extends a node's services to report the alarm in its status. */
  reportedBy(services: Services): Services {
    const { admin } = services;
    if (admin === undefined) return services;
    const status: typeof admin.status = async (caller) => {
      const own = await admin.status(caller);
      return this.#raised ? { ...own, alarms: [...(own.alarms ?? []), this.#raised] } : own;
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
