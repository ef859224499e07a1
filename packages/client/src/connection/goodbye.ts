import { type Liveness, silentMs } from "@meridian/transport";
import type { Runtime } from "../runtime.ts";

/** How long a closing client waits for a cluster of which no member answers. */
const closeMs = 1_000;

/**
 * The wait of a closing client for the end of its session. It outlasts a failover, but no outage.
 */
export class Goodbye {
  /** Resolves with whether the cluster has confirmed the end of the session. */
  readonly ended: Promise<boolean>;
  /** Ends the wait. */
  end: (isConfirmed?: boolean) => void = () => undefined;

  /** The wait lasts for `leastMs`, whatever the view knows. */
  constructor(runtime: Runtime, view: Liveness, cluster: string, leastMs: number = closeMs) {
    const sinceMs = runtime.nowMs();
    const giveUp = (): void => {
      if (!view.contactsOf(cluster).some(({ isAnswering }) => isAnswering)) this.end();
    };
    const stops = [
      runtime.after(leastMs, giveUp),
      runtime.after(Math.max(leastMs, silentMs), () => this.end()),
      view.listen(() => {
        if (runtime.nowMs() - sinceMs >= closeMs / 4) view.doubt(cluster);
      }),
    ];
    this.ended = new Promise((resolve) => {
      this.end = (isConfirmed = false) => {
        for (const stop of stops) stop();
        resolve(isConfirmed);
      };
    });
  }
}
