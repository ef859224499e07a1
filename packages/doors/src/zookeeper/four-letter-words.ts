import { hostname } from "node:os";
import type { IStoreFacts } from "@meridian/wire";
import { type DoorFacts, isServing, modeOf, type NodeState, versionOf } from "./door-facts.ts";
import type { Inspector, Pace } from "./inspections.ts";

/** ZooKeeper's answer without a quorum. */
const notServing = "This ZooKeeper instance is not currently serving requests\n";
/** Four-letter words that list clients, or the paths that clients own or watch. */
const inspecting: ReadonlySet<string> = new Set(["cons", "dump", "wchc", "wchp"]);

type Word = (showsClients: boolean, pace: Pace) => Promise<string> | string;

/**
 * ZooKeeper's monitoring commands, sent as four letters in place of the first packet. None of them
 * modifies or reveals znode data. Clients and paths are listed only for callers that may inspect
 * the node.
 */
export class FourLetterWords {
  readonly #facts: DoorFacts;
  readonly #answers: Readonly<Record<string, Word>> = {
    isro: async () => (isServing(await this.#status()) ? "rw" : "ro"),
    srvr: async () => {
      const status = await this.#status();
      if (status.store === undefined) return notServing;
      return `Zookeeper version: ${versionOf(status)}\n${this.#server(status, status.store)}`;
    },
    stat: async (showsClients) => {
      const status = await this.#status();
      if (status.store === undefined) return notServing;
      const clients = `Clients:\n${showsClients ? this.#clients(false) : ""}\n`;
      const server = this.#server(status, status.store);
      return `Zookeeper version: ${versionOf(status)}\n${clients}${server}`;
    },
    mntr: async () => {
      const status = await this.#status();
      if (status.store === undefined) return notServing;
      const metrics = Object.entries(this.#facts.metrics(status));
      return metrics.map(([name, value]) => `zk_${name}\t${value}\n`).join("");
    },
    conf: () => this.#configuration(),
    envi: async () => this.#environment(await this.#status()),
    dump: async () => this.#dump(await this.#facts.place.status(true)),
    cons: () => `${this.#clients(true)}\n`,
    wchs: (_, pace) => this.#watchSummary(pace),
    wchc: async (_, pace) => {
      const all = [...(await this.#facts.watched(pace))];
      return all.map(([id, paths]) => `${hex(id)}\n\t${paths.join("\n\t")}\n`).join("");
    },
    wchp: async (_, pace) => {
      const all = [...(await this.#facts.watchers(pace))];
      return all.map(([path, ids]) => `${path}\n\t${ids.map(hex).join("\n\t")}\n`).join("");
    },
    srst: () => {
      this.#facts.traffic.reset();
      return "Server stats reset.\n";
    },
    crst: () => {
      this.#facts.resetConnections();
      return "Connection stats reset.\n";
    },
  };

  constructor(facts: DoorFacts) {
    this.#facts = facts;
  }

  /** The response to a word, as from `Inspections.run`; undefined if there is no such word. */
  answer(word: string, inspector: Inspector): Promise<string | undefined> | undefined {
    if (word === "ruok") return Promise.resolve("imok");
    if (!Object.hasOwn(this.#answers, word)) return undefined;
    const showsClients = this.#facts.showsClientsTo(inspector.socket);
    if (inspecting.has(word) && !showsClients) {
      // This is ZooKeeper's exact message, which some programs match on.
      return Promise.resolve(`${word} is not executed because it is not in the whitelist.\n`);
    }
    const build = async (pace: Pace) => ({
      text: (await this.#answers[word]?.(showsClients, pace)) ?? "",
    });
    const isListing = inspecting.has(word) || word === "wchs";
    return this.#facts.inspections.run(inspector, isListing, build).then((page) => page?.text);
  }

  #status(): Promise<NodeState> {
    return this.#facts.place.status();
  }

  #server(status: NodeState, store: IStoreFacts): string {
    const { traffic, connections } = this.#facts;
    return [
      `Latency min/avg/max: ${traffic.latency}`,
      `Received: ${traffic.received}`,
      `Sent: ${traffic.sent}`,
      `Connections: ${connections.size}`,
      `Outstanding: ${this.#facts.totals().open}`,
      `Zxid: ${hex(store.revision)}`,
      `Mode: ${modeOf(status)}`,
      `Node count: ${this.#facts.znodesIn(store)}`,
      "",
    ].join("\n");
  }

  #configuration(): string {
    const { host, port } = this.#facts.place;
    return `clientPort=${port}\nclientPortAddress=${host}\nmaxClientCnxns=0\n`;
  }

  #environment(status: NodeState): string {
    return [
      "Environment:",
      `zookeeper.version=${versionOf(status)}`,
      `host.name=${hostname()}`,
      `os.name=${process.platform}`,
      `os.arch=${process.arch}`,
      "",
    ].join("\n");
  }

  #clients(withSessions: boolean): string {
    return [...this.#facts.connections]
      .map(({ address, received, sent, session }) => {
        const { sessionId = 0, timeoutMs = 0 } = session?.welcome ?? {};
        const open = session?.openRequests ?? 0;
        const counts = `queued=${open},recved=${received},sent=${sent}`;
        const more = withSessions ? `,sid=${hex(sessionId)},to=${timeoutMs}` : "";
        return ` /${address}[1](${counts}${more})\n`;
      })
      .join("");
  }

  #dump(status: NodeState): string {
    if (status.store === undefined) return notServing;
    const all = [...this.#facts.ephemerals(status)];
    const lines = all.flatMap(([id, paths]) => [
      `${hex(id)}:`,
      ...paths.map((path) => `\t${path}`),
    ]);
    const heading = `Sessions with Ephemerals (${all.length}):`;
    const tracker =
      `SessionTracker dump:\nGlobal Sessions(${status.store.sessions}): ` +
      "not listed here; `cons` lists those of each door";
    return `${[tracker, "ephemeral nodes dump:", heading, ...lines].join("\n")}\n`;
  }

  async #watchSummary(pace: Pace): Promise<string> {
    const { sessions, paths, watches } = await this.#facts.watchSummary(pace);
    return `${sessions} connections watching ${paths} paths\nTotal watches:${watches}\n`;
  }
}

function hex(value: number): string {
  return `0x${value.toString(16)}`;
}
