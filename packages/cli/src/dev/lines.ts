import type { DevEvent } from "@meridian/devnet";
import { describeHolder, visibleLines } from "@meridian/input";
import { shell } from "@meridian/zones";

/** Formats an event as a human-readable line, or returns undefined if it is not shown. */
export function lineOf(event: DevEvent): string | undefined {
  const text = textOf(event);
  return text === undefined ? undefined : visibleLines(text);
}

function textOf(event: DevEvent): string | undefined {
  switch (event.event) {
    case "starting":
      return (
        `${event.resumed ? "Resuming" : "Starting"} ${countOf(event)} ` +
        `(profile ${event.profile}), data in ${event.data}`
      );
    case "port-taken": {
      const { port, lastPort, holder } = event;
      const ports = port === lastPort ? `Port ${port} is` : `Ports ${port} to ${lastPort} are`;
      return `${ports} in use${describeHolder(holder)}; using the next free ports`;
    }
    case "waiting": {
      const { answering, nodes, count, for: reasons } = event;
      // Early in startup nearly every node is pending, so print only a count.
      const what = count > reasons.length ? `${nodes - count} ready so far` : reasons.join(", ");
      return `${answering} of ${nodes} nodes are responding; ${what}`;
    }
    case "ready":
      return `Ready after ${(event.elapsedMs / 1000).toFixed(1)} s`;
    case "process-started":
    case "failed": // Reported on stderr, along with the exit code.
      return undefined;
    case "process-exited":
      return exitLine(event);
    case "fault":
      return `Fault: ${event.fault} ${event.detail}`;
    case "stopping":
      return `Stopping (${event.reason}) ...`;
    case "stopped":
      return "Stopped; the data is kept for the next start";
  }
}

function countOf({ nodes, processes, profile }: Extract<DevEvent, { event: "starting" }>): string {
  if (profile !== "small") return `${nodes} nodes in ${processes} processes`;
  return nodes === 1 ? "1 node" : `${nodes} nodes in one process`;
}

function exitLine(event: Extract<DevEvent, { event: "process-exited" }>): string {
  const how =
    event.signal === null ? `exited with code ${event.code}` : `was terminated by ${event.signal}`;
  const why = event.message === undefined ? "" : `: ${event.message}`;
  const next =
    event.restartInMs === undefined
      ? shell`; it stays down until you run \`meridian chaos restart ${event.process}\``
      : `; restarting in ${event.restartInMs} ms, see ${event.log}`;
  return `Process ${event.process} ${how}${why}${next}`;
}
