import { join } from "node:path";

import { type Configuration, votersOf } from "@meridian/consensus";
import { ElectionWatch, EventJournal, StateWatch, StoreWatch } from "@meridian/metrics";
import { absentRegions, type GroupMember } from "@meridian/replica";
import { inStep, mirrorsOf, systemClock } from "@meridian/serving";
import type { EventHandlers, Services } from "@meridian/transport";
import { storesPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import type { Log } from "./log.ts";

/** Interval at which a node's state is polled for changes. */
const periodMs = 1_000;
const timeMsMax = Date.UTC(10_000, 0) - 1;
/** Kinds of events that callers may add. */
const notable: readonly string[] = ["violation", "note"];

/** Opens a node's event journal, which is stored in its data directory. */
export function openJournal(config: NodeConfig, log: Log): EventJournal {
  const { node, data } = config;
  return new EventJournal({
    node,
    cluster: clusterOf(config),
    file: data === undefined ? undefined : join(data, "events.jsonl"),
    wallMs: () => systemClock.wallMs(),
    onFailure: (error) => log.warn({ error: error.message }, "failed to write events to disk"),
  });
}

/** Handle to a node's running event recorder. */
export interface EventWatch {
  /** The election recorder, or undefined for an edge, which belongs to no group. */
  readonly elections: ElectionWatch | undefined;
  stop(): void;
}

/**
 * Records a node's state changes as events. On an edge, the only events are alarms raised by
 * logging. `onLook` is called on each poll of the member, once a second.
 */
export function watchEvents(
  journal: EventJournal,
  member: GroupMember | undefined,
  onLook: (member: GroupMember) => void,
): EventWatch {
  if (member === undefined) return { elections: undefined, stop: () => {} };
  const { node, cluster, region } = member.place;
  const wallMs = (): number => member.clock.wallMs();
  const regionOf = (name: string): string => {
    return member.topology.find((each) => each.node === name)?.region ?? region;
  };
  const states = new StateWatch(journal, regionOf);
  const stores = new StoreWatch(journal);
  const silenceMs = (): number => member.replica.contact.silenceMs;
  const elections = new ElectionWatch({ journal, node, cluster, regionOf, wallMs, silenceMs });
  member.replica.listen({
    onSoftState: (soft) => elections.look(soft),
    onExpired: (count) => {
      const text = `${count === 1 ? "a session" : `${count} sessions`} in ${cluster} expired`;
      const cause = "no keep-alive within the session timeout";
      journal.add({ key: `session/${cluster}/expired/`, kind: "session", text, cause });
    },
  });
  const look = (): void => {
    elections.look(member.replica.soft);
    const members = memberRoles(member.replica.configuration);
    states.look({ status: briefStatus(member), members, zones: member.tree.zones() });
    lookAtStores(stores, member);
    onLook(member);
  };
  return { elections, stop: inStep(systemClock, periodMs, look) };
}

/** Only the cluster that keeps the table of stores tells of its changes. A mirror may be old. */
function lookAtStores(watch: StoreWatch, { tree, holdsState }: GroupMember): void {
  if (!holdsState || tree.ownership(storesPath).cluster !== tree.cluster) return;
  const stores = tree.stores.table.map((record) => {
    const { cluster: home = "", zone } = tree.ownership(record.root);
    return { ...record, home, moved: zone.moved };
  });
  watch.look(stores);
}

/**
 * The part of a member's status from which events are derived. The full status includes a tree
 * digest, which is too expensive to compute every second.
 */
function briefStatus(member: GroupMember): Parameters<StateWatch["look"]>[0]["status"] {
  const { place, replica, tree } = member;
  const { node, region, cluster } = place;
  const { role: state } = replica.soft;
  const partitionState = member.tier.partitionState?.() ?? "";
  const progress = state === "leader" ? [...replica.status().progress] : [];
  const others = progress.filter(([name]) => name !== node);
  const members = others.map(([name, { active }]) => ({ node: name, active }));
  const mirrors = mirrorsOf(member, tree);
  const { alarms } = member.health;
  const away = absentRegions(tree);
  return { node, region, cluster, state, partitionState, members, mirrors, alarms, away };
}

/** Extends a node's services to serve its events and to record operator actions as events. */
export function withEvents(
  services: Services,
  journal: EventJournal,
  elections: ElectionWatch | undefined,
): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const { roster, membership } = admin;
  const note = (text: string, key: string): void => {
    journal.add({ key: `operator/${key}`, kind: "operator", text, cause: "" });
  };
  return {
    ...services,
    admin: {
      ...admin,
      events: handlersOf(journal),
      async transferLeadership(request, caller) {
        elections?.expect("an operator transferred leadership");
        return await admin.transferLeadership(request, caller);
      },
      ...(roster === undefined
        ? {}
        : {
            roster: {
              list: (request, caller) => roster.list(request, caller),
              async end(request, caller) {
                const answer = await roster.end(request, caller);
                const id = request.sessionId;
                if (answer.ended === true) note(`an operator ended session ${id}`, `session/${id}`);
                return answer;
              },
            },
          }),
      ...(membership === undefined
        ? {}
        : {
            membership: {
              members: (caller, known) => membership.members(caller, known),
              changeMembers: (request, caller) => membership.changeMembers(request, caller),
              async finalizeUpgrade(caller) {
                const answer = await membership.finalizeUpgrade(caller);
                if (answer.changed === true) note("an operator finalized the upgrade", "finalize");
                return answer;
              },
              async holdLeadership(request, caller) {
                const answer = await membership.holdLeadership(request, caller);
                const { group } = request;
                const text =
                  group === ""
                    ? "an operator released the leadership hold"
                    : `leadership is held in ${group}`;
                if (answer.changed === true) note(text, `hold/${group}`);
                return answer;
              },
            },
          }),
    },
  };
}

function handlersOf(journal: EventJournal): EventHandlers {
  return {
    list: (request) => journal.list(request),
    note({ event }) {
      if (event === undefined || event.text === "" || !notable.includes(event.kind)) {
        const message = `expected an event with non-empty text and of kind ${notable.join(" or ")}`;
        throw new MeridianError("BAD_ARGUMENTS", message);
      }
      const { fromMs, level, key, ...facts } = event;
      if (Math.max(fromMs, event.toMs) > timeMsMax) {
        const message = "an event's times must be Unix milliseconds before the year 10000";
        throw new MeridianError("BAD_ARGUMENTS", message);
      }
      const times = fromMs === 0 ? {} : { fromMs };
      const named = key === "" ? `${event.kind}/${event.text}` : key;
      const graded = level === "" ? "info" : level;
      const toMs = event.toMs === 0 ? {} : { toMs: event.toMs };
      const { toMs: _, ...rest } = facts;
      return { sequence: journal.add({ ...rest, key: named, level: graded, ...times, ...toMs }) };
    },
  };
}

/** Maps each member of a group to its role: voter, witness or learner. */
function memberRoles(configuration: Configuration): ReadonlyMap<string, string> {
  const { learners, witnesses } = configuration;
  const voters = votersOf(configuration).map((node): [string, string] => {
    return [node, witnesses.includes(node) ? "witness" : "voter"];
  });
  return new Map([...learners.map((node): [string, string] => [node, "learner"]), ...voters]);
}
