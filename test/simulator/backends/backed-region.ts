import type { FailoverPolicy, OwnBackend } from "@meridian/backends";
import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import { codeOf, type Part, type Pending, Scene, SessionClient } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import type { Tree } from "@meridian/tree";
import type { IChangeAuthorityRequest } from "@meridian/wire";
import { MemoryBackend, textOf } from "./memory-backend.ts";

export const root = "/regions/eu-west/app";
const plan = { cluster: "eu-west", voters: 3 };

interface Options {
  /** The stores listed in the configuration. */
  readonly stores?: readonly ("first" | "second" | "meridian")[];
  /** Whether the first backend stores a tree. The second backend is of the opposite kind. */
  readonly isTree?: boolean;
  /** Number of servers of each backend. */
  readonly servers?: number;
  readonly old?: Readonly<Record<string, string | number>>;
  readonly failover?: Partial<FailoverPolicy>;
  /** The guards of both backends. A new leader reads them anew. */
  readonly guards?: { needsClosedRoot: boolean; keepsData: boolean };
  readonly memoryBudget?: GroupMemberOptions["memoryBudget"];
  readonly prepare?: (first: MemoryBackend) => void;
}

export type BackedRegion = Awaited<ReturnType<typeof startRegion>>;

/** Starts a three-member region whose nodes below `root` are also stored in external backends. */
export async function startRegion(seed: number, options: Options = {}) {
  const { isTree = false, old = {}, failover = {}, prepare, guards } = options;
  const scene = new Scene(seed, [plan]);
  const first = new MemoryBackend(scene.clock, "first", isTree);
  const second = new MemoryBackend(scene.clock, "second", !isTree);
  for (const [name, data] of Object.entries(old)) first.put(`${root}/${name}`, String(data));
  first.servers = second.servers = options.servers ?? 1;
  prepare?.(first);
  const configured = { stores: options.stores ?? ["first"] };
  const regions = new Map<string, RegionalMember>();
  const { log, warnings } = warningLog();
  const make = (member: GroupMemberOptions): Part => {
    const backends = configured.stores.map((name): OwnBackend => {
      return { system: name === "meridian" ? name : { first, second }[name].at(root), guards };
    });
    const follow = scene.follow(member.place.node);
    const region = new RegionalMember({ ...member, log, follow, backends, failover });
    regions.set(member.place.node, region);
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const group = await scene.group(plan, { make, memoryBudget: options.memoryBudget });
  await group.led();
  const status = () => group.leader?.status().backends ?? [];
  const tree = () => (group.leader ?? group.member(group.names[0] ?? "")).tree;
  const values = () => valuesIn(tree());
  /** Connects a client to a follower, so that its connection survives the loss of the leader. */
  const clientOf = async (session: number, timeoutMs = 120_000): Promise<SessionClient> => {
    const client = new SessionClient(scene, `client ${session}`, session, timeoutMs);
    await client.open(group.followers[0]?.place.node ?? "");
    return client;
  };
  const client = await clientOf(1);
  const outcome = async (pending: Pending): Promise<string> => {
    await scene.until("an answer", () => pending.response !== undefined, 40_000);
    return codeOf(pending);
  };
  if (prepare === undefined) await outcome(client.write({ create: { path: root, parents: true } }));
  const parts = { scene, first, second, group, client, configured, warnings };
  return {
    ...parts,
    clientOf,
    outcome,
    status,
    tree,
    values,
    authority: () => status()[0]?.authority,
    losses: () => [...tree().losses()].map(({ path, data }) => [path, textOf(data)]),
    /** Waits until all backends are connected and in sync with the tree. */
    level: async (): Promise<void> => {
      const isLevel = () => status().every((it) => it.state === "connected" && it.waiting === 0);
      await scene.run(300);
      await scene.until("all backends are current", () => status().length > 0 && isLevel(), 60_000);
      await scene.run(300);
    },
    async ask(request: Partial<IChangeAuthorityRequest>): Promise<void> {
      const { admin } = regions.get((await group.led()).place.node)?.services() ?? {};
      const asked = { root: "", to: "", hold: "", ...request };
      const answer = Promise.resolve(admin?.changeAuthority?.(asked, {} as never));
      answer.catch(() => undefined);
      await scene.run(100);
      await answer;
    },
    killLeader: async (): Promise<void> => {
      const { node } = (await group.led()).place;
      group.crash(node, scene.random());
      await group.led();
      await group.boot(node);
    },
  };
}

function warningLog() {
  const warnings: string[] = [];
  const warn = (_fields: object, message: string): void => void warnings.push(message);
  return { log: { ...silentLog, warn }, warnings };
}

function valuesIn(tree: Tree): Record<string, string> {
  const found: [string, string][] = [];
  const visit = (parent: string): void => {
    for (const { name, value } of tree.values.list(parent, "", 10_000)) {
      if (name.startsWith("%!")) continue;
      if (value !== undefined) found.push([`${parent}/${name}`, textOf(value.data)]);
      visit(`${parent}/${name}`);
    }
  };
  visit(root);
  return Object.fromEntries(found.sort(([a], [b]) => (a < b ? -1 : 1)));
}
