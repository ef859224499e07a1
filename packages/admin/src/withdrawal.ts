import { isDeepStrictEqual } from "node:util";

import type { AccessTable } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  type IExecuteResponse,
  type IRequest,
  type IUnconfirmedRegion,
  MeridianError,
} from "@meridian/wire";
import { baseName } from "@meridian/wire/member-name";

import { addressFor, type TopologyNode } from "./address.ts";
import { readTable, type TableClient } from "./table-node.ts";

/** A connection for reading a table at one node. */
interface TableChannel {
  execute(request: Encodable<IRequest>, options: { deadlineMs: number }): Promise<IExecuteResponse>;
  close(): unknown;
}

/** The nodes that must confirm a change, and the bounds of the wait. */
export interface ConfirmationWait {
  readonly nodes: readonly TopologyNode[];
  /** Opens a channel to `host:port`. It is closed after the wait, even on failure. */
  readonly openChannel: (address: string) => TableChannel;
  /** The caller's region, which selects the nodes' addresses. */
  readonly region: string | undefined;
  readonly waitMs: number;
  readonly nowMs: () => number;
  readonly sleep: (ms: number) => Promise<unknown>;
}

/** The usual wait for the nodes to confirm a withdrawal of access. */
export const confirmationMs = 5_000;
const pollMs = 50;

/**
 * Whether a grant needs a confirmation. The first rule withdraws the access of every other caller,
 * and a grant that changes nothing may be its repetition.
 */
export function mayWithdraw(before: AccessTable | undefined, after: AccessTable): boolean {
  return before === undefined || isDeepStrictEqual(before, after);
}

/**
 * Waits until every node that serves clients has the present state of a table, such as the access
 * rules. Returns the regions with nodes that have not shown it in time. The change is stored by
 * then, so a failure to ask counts as a missing confirmation, and is not thrown.
 */
export async function unconfirmedRegions(
  client: Pick<TableClient, "get">,
  path: string,
  wait: ConfirmationWait,
): Promise<readonly IUnconfirmedRegion[]> {
  const untilMs = wait.nowMs() + wait.waitMs;
  const present = await readTable(client, path, { deadlineMs: wait.waitMs }).catch(unanswered);
  const confirms = async (node: TopologyNode): Promise<boolean> => {
    if (present === undefined) return false;
    const channel = wait.openChannel(addressFor(node, wait.region));
    const request = { get: { path }, consistency: Consistency.EVENTUAL, ownWork: true };
    try {
      for (; wait.nowMs() < untilMs; await wait.sleep(pollMs)) {
        const deadlineMs = Math.max(1, Math.ceil(untilMs - wait.nowMs()));
        const answer = await channel.execute(request, { deadlineMs }).catch(unanswered);
        // A node without the table may ask another one.
        const isOwn = baseName(answer?.servedBy?.node ?? "") === baseName(node.node ?? "");
        const own = isOwn ? answer?.response?.node : undefined;
        if (own?.stat === undefined) continue;
        const isSame = Buffer.from(own.data).equals(present.data);
        if (isSame || own.stat.mzxid > present.stat.mzxid) return true;
      }
      return false;
    } finally {
      await channel.close();
    }
  };
  const serving = wait.nodes.filter(({ role }) => role !== "witness");
  const answers = await Promise.all(serving.map(confirms));
  const late = serving.filter((_, at) => answers[at] !== true);
  return [...Map.groupBy(late, ({ region = "" }) => region)]
    .map(([region, nodes]) => ({ region, nodes: nodes.map(({ node = "" }) => node) }))
    .sort((a, b) => a.region.localeCompare(b.region));
}

function unanswered(error: unknown): undefined {
  if (error instanceof MeridianError) return undefined;
  throw error;
}
