import { type Meridian, MeridianError } from "@meridian/client";
import {
  compactionMark,
  faultOfStore,
  isWithin,
  type StoreRecord,
  storesPath,
} from "@meridian/tree";
import { type IDoorsResponse, type IStore, refuseEmptyNames } from "@meridian/wire";

import { putQuota, quotas, removeQuota } from "./quota-table.ts";
import { editTable, readTable } from "./table-node.ts";

/** What a node says about its doors. `doors` is undefined if it does not respond. */
export interface NodeDoors {
  readonly node: string;
  readonly doors: IDoorsResponse | undefined;
}

/** The dependencies of `StoreOperator`. */
export interface StoreOperatorOptions {
  /** A client with the operator's rights. */
  readonly client: Meridian;
  /** The regions that have a cluster. Any other home is a group. */
  readonly regions: readonly string[];
  /** Asks every node that may have doors. */
  readonly askDoors: () => Promise<readonly NodeDoors[]>;
  /** Ends the sessions and leases of the store at a root, in its home. */
  readonly endSessions: (home: string, root: string) => Promise<unknown>;
  readonly pause: (ms: number) => Promise<void>;
}

/** A store with its home, its quota and its doors. */
export type StoreView = Omit<IStore, "facts">;

const pollMs = 100;
/** How often the nodes are asked whether they have followed a change of the table. */
const pollsMax = 50;

/** Creates, lists and removes stores: each a record, a zone and, if it has one, a quota. */
export class StoreOperator {
  readonly #options: StoreOperatorOptions;

  constructor(options: StoreOperatorOptions) {
    this.#options = options;
  }

  /** Lists the stores by name, or only the one named. @throws {MeridianError} NO_NODE */
  async list(name?: string): Promise<readonly StoreView[]> {
    refuseEmptyNames({ name });
    const [records, nodes] = await Promise.all([this.#records(), this.#options.askDoors()]);
    const chosen = name === undefined ? records : [named(records, name)];
    return await this.#views(
      chosen.toSorted((a, b) => a.name.localeCompare(b.name)),
      nodes,
    );
  }

  /**
   * Creates a store, and waits for its doors. If a node cannot open one, the store is removed.
   * @throws {MeridianError} NODE_EXISTS for its name; BAD_ARGUMENTS with any other cause.
   */
  async create(wish: IStore): Promise<StoreView> {
    const { client, askDoors } = this.#options;
    const [known, nodes] = await Promise.all([this.#records(), askDoors()]);
    const { root, name } = recordOf(wish, known, nodes);
    const hadZone = await this.#hasZone(root);
    const before = (await quotas(client)).find(({ path }) => path === root);
    const { exists: wasUsed } = await client.exists(root);
    await this.#putZone(root, wish.home);
    let record: StoreRecord | undefined;
    try {
      if (wasUsed && wish.protocol === "etcd") await this.#hidePast(root);
      record = (await this.#edit((all) => [...all, recordOf(wish, all, nodes)])).at(-1);
      // Only the creator of the record sets the quota. Another one may have set the home meanwhile.
      if (wish.quotaBytes > 0)
        await putQuota(client, { ...before, path: root, bytesMax: wish.quotaBytes });
      const view = await this.#opened(record ?? named([], name));
      if (wish.home === "" || wish.home === view.home) return view;
      throw refusal(`the home of ${root} was set to ${view.home} meanwhile: try again`);
    } catch (error) {
      if (!(error instanceof MeridianError) || error.code !== "BAD_ARGUMENTS") throw error;
      const left = await this.#edit((all) => all.filter((it) => !record || it.name !== name));
      if (left.some((it) => it.root === root)) throw error;
      if (record && wish.quotaBytes > 0)
        await (before ? putQuota(client, before) : removeQuota(client, root));
      if (!hadZone) await this.#removeIfEmpty(root);
      throw error;
    }
  }

  /** Removes a store, and waits for its doors to close. @throws {MeridianError} NO_NODE */
  async remove(name: string, deletesData: boolean): Promise<StoreView> {
    const { client } = this.#options;
    const [view] = await this.list(name);
    await this.#edit((all) => all.filter((it) => it !== named(all, name)));
    const hasDoor = ({ doors }: NodeDoors) => doors?.doors.some(({ store }) => store === name);
    await this.#poll((nodes) => !nodes.some(hasDoor));
    if (view === undefined) return named([], name) as never;
    if (!deletesData) return { ...view, endpoints: [] };
    await this.#options.endSessions(view.home, view.root);
    const { children } = await client.children(view.root);
    for (const child of children) {
      // oxlint-disable-next-line no-await-in-loop -- each subtree is deleted in batches already
      await client.delete(`${view.root}/${child.name}`, { recursive: true }).catch(unlessMissing);
    }
    await removeQuota(client, view.root);
    await client.zones.remove(view.root);
    return { ...view, endpoints: [] };
  }

  /** @throws {MeridianError} BAD_ARGUMENTS if another zone is below the root. */
  async #hasZone(root: string): Promise<boolean> {
    const zones = await this.#options.client.zones.list();
    const inner = zones.find(({ prefix }) => prefix !== root && isWithin(prefix, root));
    if (inner === undefined) return zones.some(({ prefix }) => prefix === root);
    throw refusal(`${root} contains the zone ${inner.prefix}: choose another root`);
  }

  async #putZone(root: string, home: string): Promise<void> {
    const { client, regions } = this.#options;
    const present = await client.zones.show(root);
    if (home === "" && present?.consistency === "eventual") {
      throw refusal(
        `${root} is in an eventual zone, which has no home: name a home or another root`,
      );
    }
    const consistency = regions.includes(home) ? "regional" : "strict";
    await client.zones.put(root, home === "" ? {} : { consistency, home });
  }

  /** Compacts an empty root, whose history may have the keys of a store that was deleted. */
  async #hidePast(root: string): Promise<void> {
    const { client } = this.#options;
    const { names } = await client.children(root, { consistency: "strict" });
    if (!names.every(isMark)) return;
    const path = `${root}/${compactionMark}`;
    const written = names.includes(compactionMark)
      ? client.set(path, "0")
      : client.create(path, "0");
    const { stat } = await written;
    await client.set(path, String(stat.mzxid));
  }

  async #removeIfEmpty(root: string): Promise<void> {
    const { client } = this.#options;
    const { names } = await client.children(root);
    if (names.every(isMark)) await client.zones.remove(root).catch(kept);
  }

  /** Waits until every node that allows a store's port has opened its door. */
  async #opened(record: StoreRecord): Promise<StoreView> {
    const { name, port } = record;
    const hasFollowed = ({ doors }: NodeDoors): boolean =>
      doors === undefined ||
      !allows(doors, port) ||
      [...doors.doors, ...doors.closed].some(({ store }) => store === name);
    const nodes = await this.#poll((all) => all.every(hasFollowed));
    const [view] = await this.#views([record], nodes);
    const failed = nodes.flatMap(({ node, doors }) => {
      return (doors?.closed ?? []).flatMap((it) =>
        it.store === name ? `${node}: ${it.reason}` : [],
      );
    });
    if (view !== undefined && failed.length === 0) return view;
    throw refusal(
      `store ${name} was not created, because a door did not open: ${failed.join("; ")}`,
    );
  }

  async #poll(isDone: (nodes: readonly NodeDoors[]) => boolean): Promise<readonly NodeDoors[]> {
    const { askDoors, pause } = this.#options;
    for (let polls = 1; ; polls += 1) {
      // oxlint-disable-next-line no-await-in-loop -- polls
      const nodes = await pause(pollMs).then(askDoors);
      if (isDone(nodes) || polls >= pollsMax) return nodes;
    }
  }

  async #views(
    records: readonly StoreRecord[],
    nodes: readonly NodeDoors[],
  ): Promise<readonly StoreView[]> {
    const { client } = this.#options;
    const [zones, limits] = await Promise.all([client.zones.list(), quotas(client)]);
    return records.map(({ allow = [], ownTls = false, ...record }) => {
      const { home = "" } = zones.find(({ prefix }) => prefix === record.root) ?? {};
      const { bytesMax: quotaBytes = 0 } = limits.find(({ path }) => path === record.root) ?? {};
      const open = nodes.flatMap(({ doors }) => doors?.doors ?? []);
      const own = open.filter(({ store }) => store === record.name);
      const doors = {
        endpoints: own.map(({ address }) => address),
        hasTls: own.some(({ hasTls }) => hasTls),
        faults: nodes.flatMap((node) => faultAt(node, record) ?? []),
      };
      return { ...record, allow, ownTls, home: home || "global", quotaBytes, ...doors };
    });
  }

  async #records(): Promise<readonly StoreRecord[]> {
    return recordsIn((await readTable(this.#options.client, storesPath, {}))?.text);
  }

  #edit(
    change: (all: readonly StoreRecord[]) => readonly StoreRecord[],
  ): Promise<readonly StoreRecord[]> {
    return editTable(this.#options.client, storesPath, {}, (node) => change(recordsIn(node?.text)));
  }
}

/** Reads the nearest copy of the table of stores, which outlasts an outage of its owner. */
export async function storeRecords(
  client: Meridian,
  deadlineMs: number,
): Promise<readonly StoreRecord[]> {
  const read = client.get(storesPath, { consistency: "regional", deadlineMs });
  return recordsIn((await read.catch(unlessMissing))?.text);
}

/** Completes and checks the record of a new store. */
function recordOf(
  { name, protocol, allow, ownTls, ...wish }: IStore,
  others: readonly StoreRecord[],
  nodes: readonly NodeDoors[],
): StoreRecord {
  if (others.some((it) => it.name === name)) {
    throw new MeridianError("NODE_EXISTS", `store ${name} already exists`);
  }
  const port = portOf(wish.port, others, nodes);
  const root = wish.root || `/stores/${name}`;
  const access = { ...(allow.length > 0 && { allow }), ...(ownTls && { ownTls }) };
  const record = { name, protocol: protocol as StoreRecord["protocol"], root, port, ...access };
  const fault = faultOfStore(record, others);
  if (fault !== undefined) throw refusal(fault);
  for (const { node, doors } of nodes) {
    for (const door of doors?.doors.filter(({ store }) => store === "") ?? []) {
      const isSame = door.root === root && door.system === protocol;
      if (isSame || !(isWithin(root, door.root) || isWithin(door.root, root))) continue;
      throw refusal(
        `${root} overlaps ${door.root}, the root of the ${door.system} door of ${node}`,
      );
    }
  }
  return record;
}

/** The wanted port or, for 0, the lowest free one of the range that the most nodes allow. */
function portOf(
  wanted: number,
  others: readonly StoreRecord[],
  nodes: readonly NodeDoors[],
): number {
  const ranges = nodes.flatMap(({ doors }) => (doors?.firstPort ? doors : []));
  if (ranges.length === 0) {
    throw refusal("no node allows ports for stores: set `doors.ports` in the fleet file");
  }
  const countAt = (port: number): number => ranges.filter((it) => allows(it, port)).length;
  if (wanted !== 0 && countAt(wanted) > 0) return wanted;
  const all = [...new Set(ranges.map((it) => `${it.firstPort}-${it.lastPort}`))].join(", ");
  if (wanted !== 0) throw refusal(`no node allows port ${wanted}; \`doors.ports\` allows ${all}`);
  const candidates = [...ranges.map((it) => it.firstPort), ...others.map(({ port }) => port + 1)];
  const [free] = candidates
    .filter((port) => countAt(port) > 0 && others.every((it) => it.port !== port))
    .sort((a, b) => countAt(b) - countAt(a) || a - b);
  if (free === undefined)
    throw refusal(`all ports for stores are taken (${all}): widen \`doors.ports\``);
  return free;
}

function faultAt(
  { node, doors }: NodeDoors,
  { name, port }: Pick<StoreRecord, "name" | "port">,
): string | undefined {
  if (doors === undefined) return `${node}: not responding`;
  if (!allows(doors, port) || doors.doors.some(({ store }) => store === name)) return undefined;
  const { reason = "has not heard of the store" } =
    doors.closed.find((it) => it.store === name) ?? {};
  return `${node}: ${reason}`;
}

function allows({ firstPort, lastPort }: IDoorsResponse, port: number): boolean {
  return port >= firstPort && port <= lastPort;
}

function named(records: readonly StoreRecord[], name: string): StoreRecord {
  const record = records.find((it) => it.name === name);
  if (record !== undefined) return record;
  throw new MeridianError("NO_NODE", `there is no store ${name}; see \`meridian store ls\``);
}

/** The tree accepts only a valid table. */
function recordsIn(text: string = "[]"): readonly StoreRecord[] {
  return JSON.parse(text) as readonly StoreRecord[];
}

/** Whether a child of a root is one of the door's own records. */
function isMark(name: string): boolean {
  return name.startsWith("%!");
}

function unlessMissing(error: unknown): void {
  if (!(error instanceof MeridianError) || error.code !== "NO_NODE") throw error;
}

/** A zone that a door has written to meanwhile stays, and the next store at its root uses it. */
function kept(error: unknown): void {
  if (!(error instanceof MeridianError) || error.code !== "BAD_ARGUMENTS") throw error;
}

function refusal(message: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", message);
}
