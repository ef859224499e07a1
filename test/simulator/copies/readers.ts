import type { ServingNode, SessionService } from "@meridian/serving";
import {
  Consistency,
  type Encodable,
  errorCodeName,
  type IRequest,
  type IResponse,
  type IPosition,
  type IWatchResponse,
  Request,
  Response,
  Watch,
  WatchKind,
  WatchResponse,
} from "@meridian/wire";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import { bulkCount, pairIn, type Stage, zones } from "./stage.ts";

type Server = ServingNode & { readonly sessions: SessionService };

/** A node as a watch or a change stream reports it. */
interface Reported {
  readonly path: string;
  readonly data: Uint8Array;
}

/**
 * Reads the pairs at every member of `far` and at its edge, in every way. Each way must show both
 * halves of a multi or neither, or be refused with STALE.
 */
export class Readers {
  readonly #stage: Stage;
  readonly #counter: Counter;
  /** The count last read, by node and zone, unless the read was refused. */
  readonly #counts = new Map<string, number>();
  /** The zones that are watched in each life of a node. */
  readonly #watched = new WeakMap<Server, Set<string>>();
  /** The nodes whose change streams are open. */
  readonly #open = new Set<string>();
  readonly #positions = new Map<string, IPosition | undefined>();
  #failure: string | undefined;

  constructor(stage: Stage, counter: Counter) {
    this.#stage = stage;
    this.#counter = counter;
    stage.scene.join("reader");
  }

  /** Whether every node shows at least this count in every zone. */
  have(count: number): boolean {
    const nodes = [...this.#stage.region.names, "edge"];
    return nodes.every((node) => {
      return zones.every((zone) => (this.#counts.get(`${node} ${zone}`) ?? -1) >= count);
    });
  }

  /** Reads everywhere, and reopens the watches and streams that have ended. */
  look(): void {
    must(this.#failure === undefined, () => this.#failure ?? "");
    const { region, edge } = this.#stage;
    this.#counts.clear();
    for (const server of [...region.members, ...(edge?.ready === true ? [edge] : [])]) {
      for (const zone of zones) this.#read(server, zone);
      this.#follow(server.place.node);
      for (const zone of zones) this.#watch(server, zone);
    }
  }

  #read(server: Server, zone: string): void {
    const { node } = server.place;
    const pair = pairIn(zone);
    const singles = pair.map((path) => this.#ask(server, { get: { path } }));
    const multi = this.#ask(server, { multiRead: { parts: pair.map((path) => ({ path })) } });
    const names = this.#ask(server, { children: { path: zone } })?.children?.names ?? [];
    must(names.length <= 2 || names.length === 2 + bulkCount, () => {
      return `${node} lists ${names.length} children of ${zone}, which no copy had`;
    });
    const texts = [...singles, ...(multi?.reads?.parts ?? [])].flatMap((answer) => {
      return answer?.node === undefined ? [] : [textOf(answer.node)];
    });
    must(
      new Set(texts).size <= 1,
      () => `${node} shows half of a multi in ${zone}: ${texts.join()}`,
    );
    if (texts.length < 4) return;
    this.#counts.set(`${node} ${zone}`, Number(texts[0]));
    if (server.tree.copies.all.size > 0) this.#counter.count("readsAmidCopy");
  }

  /** Returns the answer, or undefined if it is STALE or comes later. */
  #ask({ sessions, place }: Server, read: Encodable<IRequest>): IResponse | undefined {
    const request = Request.decode(Request.encode({ ...read, consistency: Consistency.EVENTUAL }));
    let answer: IResponse | undefined;
    sessions.reads.execute(request, { identities: [], region: "far" }, 0, (response) => {
      answer = Response.decode(Response.encode(response));
    });
    if (answer?.error === undefined) return answer;
    const code = errorCodeName(answer.error.code);
    must(code === "STALE" || code === "NO_NODE", () => `${place.node} answers ${code}`);
    if (answer.error.message.includes("part of a resync")) this.#counter.count("staleReads");
    return undefined;
  }

  #watch(server: Server, zone: string): void {
    const open = this.#watched.get(server) ?? new Set();
    if (open.has(zone)) return;
    this.#watched.set(server, open.add(zone));
    const name = `the watch of ${zone} at ${server.place.node}`;
    const watch = { path: zone, kind: WatchKind.PERSISTENT_RECURSIVE, withData: true };
    const stream = {
      bufferedBytes: 0,
      send: (frame: Encodable<IWatchResponse>): void => {
        const { events } = WatchResponse.decode(WatchResponse.encode(frame));
        this.#check(name, events?.events ?? [], "watched");
      },
      close: (): void => void open.delete(zone),
    };
    server.sessions.handlers().watch(Watch.decode(Watch.encode(watch)), stream, { address: "" });
  }

  #follow(node: string): void {
    const name = `the change stream of ${node}`;
    if (this.#open.has(node)) return;
    this.#open.add(node);
    let snapshot: Reported[] = [];
    const stream = this.#stage.scene.network.openChannel("reader", node).follow({
      onFrame: ({ seed, transactions, bookmark, costBytes }) => {
        if (seed !== undefined) snapshot = [...snapshot, ...seed.nodes];
        if (seed?.last === true) this.#check(`a snapshot in ${name}`, snapshot, "streamed");
        for (const { changes } of transactions) this.#check(name, changes, "streamed");
        if (bookmark !== undefined) this.#positions.set(node, bookmark.position);
        if (costBytes > 0) stream.send({ creditBytes: costBytes });
      },
      onClose: () => this.#open.delete(node),
    });
    const from = this.#positions.get(node);
    stream.send({ open: { consumer: name, region: "far", from }, creditBytes: 4 << 20 });
  }

  /** Checks nodes that were reported together. Only the first write of a pair is no multi. */
  #check(name: string, nodes: readonly Reported[], kind: string): void {
    for (const zone of zones) {
      const [first = "0", last = "0"] = pairIn(zone).map((path) => {
        const found = nodes.findLast((node) => node.path === path);
        return found && textOf(found);
      });
      if (first !== last) this.#failure ??= `${name} shows half of a multi: ${first},${last}`;
      if (first !== "0") this.#counter.count(kind);
    }
  }
}

function textOf({ data }: Pick<Reported, "data">): string {
  return Buffer.from(data).toString();
}
