import { setTimeout as pause } from "node:timers/promises";
import type { NodeDoors, StoreOperator } from "@meridian/admin";
import type { GroupMember } from "@meridian/replica";
import { addressFor, storeFacts } from "@meridian/serving";
import type { Caller, Services, StoreHandlers } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";

import { actingFor, type ZoneWays } from "./zones.ts";
import { measureStore } from "./zookeeper-state.ts";

/** Deadline for each node's list of doors. */
const answerMs = 2_000;

/** Extends a member's services to list, create and remove stores, with the caller's permissions. */
export function withStores(
  services: Services,
  member: GroupMember | undefined,
  ways: ZoneWays,
): Services {
  const { admin } = services;
  if (admin === undefined || member === undefined) return services;
  const operating = <T>(caller: Caller, work: (operator: StoreOperator) => Promise<T>) =>
    actingFor(admin, ways, caller, async (client) => {
      const { StoreOperator: Operator } = await import("@meridian/admin");
      const [{ regions }, askDoors] = [member.tree, doorsAsker(member, ways)];
      const endSessions = (home: string, deletedStore: string) =>
        member.others.execute(home, { keepSessions: { deletedStore } });
      return await work(new Operator({ client, regions, askDoors, endSessions, pause }));
    });
  const stores: StoreHandlers = {
    async list({ name }, caller) {
      const all = await operating(caller, (operator) => operator.list(name || undefined));
      // Doors stay open without their home, so each home is asked about one of its stores.
      const asked = [...new Map(all.map(({ home, root }) => [home, root]))].map(
        async ([home, root]) => {
          return [home, await measureStore(member, home, { root, withPaths: false })] as const;
        },
      );
      const homes = new Map(await Promise.all(asked));
      const told = all.map((store) => {
        const facts = homes.get(store.home);
        if (facts !== undefined) return name === "" ? store : { ...store, facts };
        const fault = `${store.home}: not responding or without a leader; its stores may be down`;
        return { ...store, faults: [fault, ...store.faults] };
      });
      return { stores: told };
    },
    measure(request) {
      const { tree, place, vouches } = member;
      if (vouches && tree.ownership(request.root).cluster === place.cluster)
        return storeFacts(tree, request);
      throw new MeridianError("NOT_LEADER", `${place.node} does not serve ${request.root} now`);
    },
    create({ store }, caller) {
      if (store === undefined) throw new MeridianError("BAD_ARGUMENTS", "store is required");
      return operating(caller, (operator) => operator.create(store));
    },
    remove: ({ name, deleteData }, caller) =>
      operating(caller, (operator) => operator.remove(name, deleteData)),
  };
  return { ...services, admin: { ...admin, stores } };
}

/** Returns a function that asks all nodes for their doors. A silent node is asked only once. */
function doorsAsker(
  { topology }: GroupMember,
  { region, channelTo }: ZoneWays,
): () => Promise<readonly NodeDoors[]> {
  const silent = new Set<string>();
  const ask = async (place: (typeof topology)[number]): Promise<NodeDoors> => {
    const { node } = place;
    try {
      if (silent.has(node)) return { node, doors: undefined };
      const channel = channelTo(addressFor(place, region));
      return { node, doors: await channel.doors({ deadlineMs: answerMs }) };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      silent.add(node);
      return { node, doors: undefined };
    }
  };
  const hosts = topology.filter(({ role }) => role !== "witness" && role !== "edge");
  return () => Promise.all(hosts.map(ask));
}
