import type { EventJournal } from "@meridian/metrics";
import { type Alarm, alarmOf } from "@meridian/serving";
import type { ConnectionAccount, Services } from "@meridian/transport";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "./log.ts";

/** Raises a node's alarm while its process has little or no room for more clients. */
export class ConnectionAlarm {
  /** The raised alarm, if any. */
  alarms: readonly Alarm[] = [];
  readonly #account: Pick<ConnectionAccount, "look">;
  readonly #place: Pick<NodeConfig, "node" | "region">;
  readonly #log: Log;
  readonly #journal: EventJournal;

  constructor(
    account: Pick<ConnectionAccount, "look">,
    place: Pick<NodeConfig, "node" | "region">,
    { log, journal }: { readonly log: Log; readonly journal: EventJournal },
  ) {
    this.#account = account;
    this.#place = place;
    this.#log = log;
    this.#journal = journal;
    // An earlier run may have ended with the alarm raised.
    journal.end(keyPrefix);
  }

  /** Reads the account, and logs and records a change of the alarm. */
  look(): void {
    const { room, ...counts } = this.#account.look();
    const kind = room === "ample" ? undefined : (`connections-${room}` as const);
    const [before] = this.alarms;
    if (kind === before?.kind) return;
    const { node, region } = this.#place;
    this.alarms = kind === undefined ? [] : [alarmOf(kind, node)];
    this.#journal.end(keyPrefix);
    if (before !== undefined) this.#log.info({ alarm: before.kind }, "alarm cleared");
    for (const { text } of this.alarms) {
      this.#log.warn({ alarm: kind, ...counts }, text);
      const level = room === "low" ? "warning" : "bad";
      const key = `${keyPrefix}${node}/${room}/`;
      this.#journal.begin({ key, kind: "alarm", level, text, region });
    }
  }

  /** Extends a node's services to report the alarm in its status. */
  reportedBy(services: Services): Services {
    const { admin } = services;
    if (admin === undefined) return services;
    const status: typeof admin.status = async (caller) => {
      const own = await admin.status(caller);
      return { ...own, alarms: [...(own.alarms ?? []), ...this.alarms] };
    };
    return { ...services, admin: { ...admin, status } };
  }
}

const keyPrefix = "connections/";
