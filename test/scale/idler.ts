import { connect, type SessionEvent } from "@meridian/client";

/** Settings for a process of idle SDK clients. Each has a session with one ephemeral node. */
export interface IdlerPlan {
  readonly endpoints: readonly string[];
  readonly sessions: number;
  /** Number of clients that share their connections. */
  readonly siblings: number;
}

/** How often the sessions of the process have entered each state, and its processor time. */
export type IdlerTally = Record<SessionEvent["state"] | "processorMs", number>;

const region = "local";
const patienceMs = 120_000;
const reportMs = 250;
/** Number of sessions that open at once. */
const openers = 50;

async function open({ endpoints, sessions, siblings }: IdlerPlan): Promise<void> {
  const tally = { opened: 0, detached: 0, attached: 0, expired: 0, renewed: 0, closed: 0 };
  const onSession = ({ state }: SessionEvent): void => void (tally[state] += 1);
  setInterval(() => {
    const { user, system } = process.cpuUsage();
    process.send?.({ ...tally, processorMs: (user + system) / 1_000 });
  }, reportMs);
  let next = 0;
  const opener = async (): Promise<void> => {
    while (next < sessions) {
      const [from, to] = [next, Math.min(next + siblings, sessions)];
      next = to;
      const first = await connect({ endpoints, region, connectDeadlineMs: patienceMs });
      for (let at = from; at < to; at += 1) {
        const path = `/regions/${region}/idle-${process.pid}-${at}`;
        const options = { ephemeral: true, deadlineMs: patienceMs };
        await first.sibling({ onSession }).create(path, "", options);
      }
    }
  };
  await Promise.all(Array.from({ length: openers }, opener));
}

process.once("message", (plan: IdlerPlan) => void open(plan));
process.once("disconnect", () => process.exit(0));
