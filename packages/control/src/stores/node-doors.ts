import { sleep, type TopologyNode } from "@meridian/serving";
import { homesWithoutDoor, type StoreRecord } from "@meridian/tree";
import { type IDoorsResponse, MeridianError } from "@meridian/wire";
import type { PlatformContext } from "../platform/platform-context.ts";

/** What a node says about its doors. `doors` is undefined if it does not respond. */
export interface NodeDoors {
  readonly node: string;
  readonly doors: IDoorsResponse | undefined;
}

/** Deadline for each node's list of doors. */
const answerMs = 2_000;
const pollMs = 50;
/** How long nodes are given to follow a change of the table of stores. */
const followMs = 5_000;

/** Asks all nodes for their doors. A silent node is asked only once. */
export class DoorsAsked {
  readonly #context: PlatformContext;
  readonly #silent = new Set<string>();

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  all(withStores: boolean = false): Promise<readonly NodeDoors[]> {
    const hosts = this.#context.topology().filter(({ role }) => !/witness|edge/.test(role));
    return Promise.all(hosts.map((host) => this.#ask(host, withStores)));
  }

  /** Waits a while for every node that responds to pass a test. Returns their last answers. */
  async until(isDone: (doors: IDoorsResponse) => boolean): Promise<readonly NodeDoors[]> {
    const { clock } = this.#context;
    for (const untilMs = clock.nowMs() + followMs; ; await sleep(clock, pollMs)) {
      const nodes = await this.all();
      if (clock.nowMs() > untilMs || nodes.every(({ doors }) => !doors || isDone(doors)))
        return nodes;
    }
  }

  /** Waits for the nodes to follow a record. Returns why some could not, each with its name. */
  async refusalsOf(record: StoreRecord): Promise<readonly string[]> {
    const isOwn = isAbout(record);
    const nodes = await this.until(
      (it) => !allows(it, record.port) || it.doors.some(isOwn) || it.closed.some(isOwn),
    );
    return nodes.flatMap(({ node, doors }) =>
      (doors?.closed ?? []).filter(isOwn).map(({ reason }) => `${node}: ${reason}`),
    );
  }

  async #ask(host: TopologyNode, withStores: boolean): Promise<NodeDoors> {
    const { node } = host;
    try {
      const channel = this.#silent.has(node) ? undefined : this.#context.others.channelOf(host);
      return { node, doors: await channel?.doors({ deadlineMs: answerMs }, { withStores }) };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.#silent.add(node);
      return { node, doors: undefined };
    }
  }
}

/** The answers of the nodes that allow ports for stores. */
export function hostsAmong(nodes: readonly NodeDoors[]): readonly IDoorsResponse[] {
  return nodes.flatMap(({ doors }) => (doors?.firstPort ? doors : []));
}

/** Whether a node opens the doors of stores on a port. */
export function allows({ firstPort, lastPort }: IDoorsResponse, port: number): boolean {
  return port >= firstPort && port <= lastPort;
}

/** The homes in whose regions no node allows a port. */
export function homesWithoutPort(
  topology: readonly TopologyNode[],
  nodes: readonly NodeDoors[],
  port: number,
): readonly string[] {
  const answers = new Map(nodes.map(({ node, doors }) => [node, doors && allows(doors, port)]));
  return homesWithoutDoor(
    topology.map((it) => ({ ...it, hasDoor: answers.has(it.node) && answers.get(it.node) })),
  );
}

/** Why a node has no door with a store's present settings, if it should have one. */
export function faultAt({ node, doors }: NodeDoors, record: StoreRecord): string | undefined {
  if (doors === undefined) return `${node}: not responding`;
  if (!allows(doors, record.port) || doors.doors.some(isAbout(record))) return undefined;
  const isOpen = doors.doors.some(({ store }) => store === record.name);
  const { reason = `has not heard of the store${isOpen ? "'s latest settings" : ""}` } =
    doors.closed.find(isAbout(record)) ?? {};
  return `${node}: ${reason}`;
}

function isAbout({ name, version = 0 }: StoreRecord) {
  return (door: { readonly store: string; readonly version: number }): boolean =>
    door.store === name && door.version >= version;
}
