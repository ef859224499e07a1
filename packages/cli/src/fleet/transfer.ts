import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { checkGroup, groupInWords, lookAtFleet, withChannel } from "./fleet.ts";

/** The target of a leadership transfer: a node, or a region's most up-to-date voter. */
export interface TransferTarget {
  /** The group. Defaults to the global tier. */
  readonly cluster?: string | undefined;
  readonly region?: string | undefined;
  readonly node?: string | undefined;
}

/**
 * Transfer deadline: the longest planned pause plus a margin. The leader's own timeout expires
 * first.
 */
const deadlineMs = 30_000;

/** `meridian global transfer`: transfers leadership of a group. */
export async function transfer(
  choice: PlatformChoice,
  { cluster = "global", region, node }: TransferTarget,
  output: Output,
): Promise<ExitCode> {
  const fleet = await lookAtFleet(choice);
  checkGroup(fleet, cluster);
  const { nodes, clusters } = fleet;
  const leader = nodes.find(({ node: name }) => name === clusters[cluster]?.leader);
  if (leader === undefined) {
    const message = `${groupInWords(cluster)} has no reachable leader`;
    throw new CommandError(exitCodes.unavailable, "GLOBAL_UNAVAILABLE", message);
  }
  const request = { region: region ?? "", node: node ?? "" };
  const answer = await withChannel(leader.address, (channel) =>
    channel.transferLeadership(request, { deadlineMs }),
  );
  if (output === "json") await printJson({ from: leader.node, ...answer });
  else {
    const { leader: now, region: at, pauseMs } = answer;
    await print(
      `leadership moved from ${leader.node} to ${now} (${at}); writes paused for ${pauseMs} ms\n`,
    );
  }
  return exitCodes.ok;
}
