import type { Backend, BackendConnection, BackendNode } from "@meridian/backends";
import { capabilitiesOf } from "./capabilities.ts";

/** What a system holds, and what it can do as a backend. */
export interface SystemSurvey extends Pick<Backend, "nodesMax" | "dataBytesMax"> {
  readonly answerMs: number;
  readonly nodes: number;
  /** The region that uses the system as a backend, if any. */
  readonly region: string | undefined;
  readonly capabilities: Readonly<Record<string, string>>;
}

const pings = 5;

/** Connects to a system, and reads all of it. Writes nothing. */
export async function surveySystem(system: Backend): Promise<SystemSurvey> {
  const { promise: lost, reject: onLost } = Promise.withResolvers<never>();
  lost.catch(() => undefined);
  const connection = await system.connect({ onChanged: () => undefined, onLost });
  try {
    const found = await Promise.race([lost, look(system, connection)]);
    const { nodesMax, dataBytesMax } = system;
    return { ...found, nodesMax, dataBytesMax, capabilities: capabilitiesOf(system) };
  } finally {
    connection.close();
  }
}

async function look(system: Backend, connection: BackendConnection) {
  const isHeld = ({ path }: BackendNode): boolean => system.holds(path);
  const times: number[] = [];
  let region: string | undefined;
  for (let time = 0; time < pings; time += 1) {
    const sinceMs = performance.now();
    region = (await connection.readNote())?.note.cluster;
    times.push(performance.now() - sinceMs);
  }
  let nodes = 0;
  try {
    for await (const portion of connection.readAll()) nodes += portion.filter(isHeld).length;
  } catch (error) {
    // The region creates a missing chroot itself.
    if (!(error as Error).message.startsWith("there is no node")) throw error;
  }
  return { answerMs: Number(Math.min(...times).toFixed(1)), nodes, region };
}
