import type { Action, View } from "@meridian/dashboard";
import { counted } from "@meridian/input";
import type { Channel, PlatformCalls } from "@meridian/transport";
import type { IInspectResponse } from "@meridian/wire";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import { lookAtFleet, withChannel } from "../fleet/fleet.ts";
import { findGroup } from "../fleet/group.ts";

const changeMsMax = 30_000;
const faultMsMax = 20_000;

/**
 * The dashboard actions that are available on every platform: changing leadership and ending a
 * session.
 */
export function fleetActions(choice: PlatformChoice): readonly Action[] {
  return [
    {
      name: "transfer",
      on: "region",
      label: "Move global leadership to {target}",
      appliesTo: (region, view) => canLead(region, view) && leadingRegion(view) !== region,
      effect: (region, view) => {
        const from = leadingRegion(view);
        if (from === region) return `${region} already leads the global tier.`;
        const what =
          `Leadership of the global tier moves to ${region} (current leader: ` +
          `${from || "nowhere"}).`;
        return `${what} Strict writes pause for about a second; none are lost.`;
      },
      run: async (region) => {
        const deadlineMs = changeMsMax;
        await onLeader(choice, "global", (it) => it.transferLeadership({ region }, { deadlineMs }));
      },
    },
    {
      name: "hold",
      on: "region",
      label: "Hold global leadership in {target}",
      appliesTo: (region, view) => canLead(region, view) && !view.heldBy,
      effect: (region) =>
        `Only voters in ${region} may lead the global tier. If ${region} is lost, no other ` +
        "region takes over, and strict writes stop until you release the hold.",
      run: async (region) => {
        const { nodes } = await lookAtFleet(choice);
        const group = nodes.find(
          (node) => node.region === region && node.cluster === "global",
        )?.group;
        if (group === undefined) throw new Error(`${region} has no voters of the global tier`);
        await (await globalGroup(choice)).hold(group);
      },
    },
    {
      name: "release",
      on: "region",
      label: "Release the leadership hold",
      // Offer the release even if the hold state is unknown, since it may restore writes.
      appliesTo: (region, view) => view.heldBy !== "" && globalVoters(region, view).length > 0,
      effect: () => "Any region with voters of the global tier can become the leader again.",
      run: async () => {
        await (await globalGroup(choice)).release();
      },
    },
    {
      name: "end-session",
      on: "session",
      label: "End session {target}",
      isDestructive: true,
      effect: () =>
        "The session's ephemeral znodes are deleted, so it loses its locks, leaderships and " +
        "memberships. The client is notified and can open a new session.",
      run: async (target) => {
        const [cluster = "", session] = target.split("/");
        const request = { sessionId: Number(session) };
        await onLeader(choice, cluster, (it) =>
          it.endSession(request, { deadlineMs: changeMsMax }),
        );
      },
    },
  ];
}

/** The dashboard's fault injection actions, available only on a local platform. */
export function faultActions(control: string): readonly Action[] {
  const options = { deadlineMs: faultMsMax };
  const on = <T>(work: (platform: PlatformCalls) => Promise<T>) =>
    withChannel(control, ({ platform }) => work(platform));
  // The page queries all four actions at once, so they share one in-flight inspection.
  let inspection: Promise<IInspectResponse> | undefined;
  const faultsIn = async (region: string) => {
    inspection ??= on((platform) => platform.inspect(options)).finally(() => {
      inspection = undefined;
    });
    const { processes, links } = await inspection;
    const own = processes.filter((process) => process.region === region);
    const touching = links.filter(({ from, to }) => from !== to && [from, to].includes(region));
    return { running: own.map(({ pid }) => pid !== 0), cut: touching.map(({ cut }) => cut) };
  };
  return [
    {
      name: "restart",
      on: "region",
      label: "Restart {target}",
      appliesTo: async (region) => (await faultsIn(region)).running.includes(false),
      effect: (region) => `The stopped processes of ${region} are restarted and catch up.`,
      run: (target) => on((platform) => platform.restart({ target }, options)),
    },
    {
      name: "heal",
      on: "region",
      label: "Reconnect {target}",
      appliesTo: async (region) => (await faultsIn(region)).cut.includes(true),
      effect: (region) => `All links of ${region} are restored, and its replicas catch up.`,
      run: (region) => on((platform) => platform.heal({ region }, options)),
    },
    {
      name: "partition",
      on: "region",
      label: "Partition {target}",
      isDestructive: true,
      appliesTo: async (region) => {
        const { running, cut } = await faultsIn(region);
        return running.includes(true) && cut.includes(false);
      },
      effect: (region, view) =>
        `All traffic between ${region} and other regions is dropped until you reconnect it. ` +
        `Its clients (${clientsIn(region, view)} now) can still use the region's own data; ` +
        "their strict writes fail.",
      run: (region) => on((platform) => platform.partition({ region }, options)),
    },
    {
      name: "kill",
      on: "region",
      label: "Kill {target}",
      isDestructive: true,
      appliesTo: async (region) => (await faultsIn(region)).running.includes(true),
      effect: lossEffect,
      run: (target) => on((platform) => platform.kill({ target }, options)),
    },
  ];
}

function lossEffect(region: string, view: View): string {
  const nodes = view.nodes.filter((node) => node.region === region).length;
  const owns = view.clusters.some(({ name }) => name === region);
  const clients = counted(clientsIn(region, view), "client");
  const effects = [
    `This kills ${counted(nodes, "node")} and disconnects ${clients}.`,
    leadingRegion(view) === region ? "The global tier loses its leader." : "",
    ...view.clusters
      .filter((it) => it.isGroup && it.name !== "global" && it.leaderRegion === region)
      .map(
        ({ name, survives }) =>
          `Group ${name} ${survives === "any region" ? "fails over" : "may stop"}.`,
      ),
    owns ? "Data that the region owns cannot be written until it restarts." : "",
    "The disks are kept, so no acknowledged write is lost.",
  ];
  return effects.filter((effect) => effect !== "").join(" ");
}

/** Whether the global tier has a leader that could hand over to a voter in the region. */
function canLead(region: string, view: View): boolean {
  if (leadingRegion(view) === "") return false;
  return globalVoters(region, view).some(({ state, group }) => {
    return ["leader", "follower"].includes(state) && (!view.heldBy || view.heldBy === group);
  });
}

function globalVoters(region: string, { nodes }: View): View["nodes"] {
  const members = nodes.filter((node) => node.region === region && node.cluster === "global");
  return members.filter(({ role }) => role === "global-voter");
}

function clientsIn(region: string, view: View): number {
  return view.regions.find(({ name }) => name === region)?.clients ?? 0;
}

function leadingRegion(view: View): string {
  return view.clusters.find(({ name }) => name === "global")?.leaderRegion ?? "";
}

async function globalGroup(choice: PlatformChoice) {
  return (await findGroup({ ...choice, cluster: "global" })).operator;
}

async function onLeader(
  choice: PlatformChoice,
  cluster: string,
  work: (channel: Channel) => Promise<unknown>,
): Promise<void> {
  const { nodes, clusters } = await lookAtFleet(choice);
  const leader = nodes.find(({ node }) => node === clusters[cluster]?.leader);
  if (leader === undefined) throw new Error(`${cluster} has no reachable leader`);
  await withChannel(leader.address, work, choice.credentials);
}
