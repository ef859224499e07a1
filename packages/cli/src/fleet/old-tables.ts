import type { IStatusResponse, ITopologyResponse } from "@meridian/wire";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import { note } from "../output/print.ts";
import { askFirst } from "./fleet.ts";

/** Like `askTopology`, for a command that shows the answer: it warns if that may be outdated. */
export async function askShownTopology(choice: PlatformChoice): Promise<ITopologyResponse> {
  const [topology, status] = await askFirst(choice, (channel, deadlineMs) => {
    return Promise.all([channel.topology({ deadlineMs }), channel.status({ deadlineMs })]);
  });
  await noteOldTables([{ status }]);
  return topology;
}

/** Warns if a node that may have answered cannot vouch for its copy of the system tables. */
export async function noteOldTables(
  nodes: readonly { readonly status?: IStatusResponse | undefined }[],
): Promise<void> {
  const { ownHealth, ownMirrors } = await import("@meridian/admin");
  const judgements = nodes.flatMap(({ status }) => {
    if (status === undefined) return [];
    const mirrors = status.cluster === "global" ? [] : ownMirrors(status, status.node);
    // Without a global tier, any region may own the tables.
    const global = mirrors.filter(({ origin }) => origin === "global");
    return [ownHealth(status).standing, ...(global.length > 0 ? global : mirrors)];
  });
  const doubt = judgements.find(({ verdict }) => verdict !== "good");
  if (doubt !== undefined) note(`this may be outdated: ${doubt.reason}`);
}
