import type { Socket } from "node:net";
import { inStep, type Log, WriteWindow } from "@meridian/serving";
import { type AdmissionControl, DoorPort, type PortSecurity } from "@meridian/transport";
import { formatAddress } from "@meridian/transport/address";
import { AbsentClusters } from "../node/absent-clusters.ts";
import type { NodeAccess } from "../node/access.ts";
import { Clusters, type PlatformView } from "../node/clusters.ts";
import type { DoorContext } from "../node/session-link.ts";
import { admissionOf } from "../store-admission.ts";
import { type Runtime, systemRuntime } from "../runtime.ts";
import { AdminPages } from "./admin-pages.ts";
import { ZookeeperConnection } from "./connection.ts";
import { DoorFacts, type NodeState } from "./door-facts.ts";
import { FourLetterWords } from "./four-letter-words.ts";
import { HiddenRecords } from "./hidden-records.ts";
import { Traffic } from "./traffic.ts";
import { ReadOnlySessions } from "./read-only-sessions.ts";
import { RootedPaths } from "./rooted-paths.ts";
import type { ZookeeperAccounts } from "./sasl/login.ts";
import { SystemNodes } from "./system-nodes.ts";

/** ZooKeeper's default for `jute.maxbuffer`, plus room for a request header. */
const packetBytesMax = 1024 * 1024 + 64 * 1024;

/** A client of a door. */
export interface DoorClientView {
  /** The client's host:port. */
  readonly address: string;
  /** The inferred client version, or "" if it is unknown. */
  readonly program: string;
  /** The session id, or 0 if there is none. */
  readonly sessionId: number;
  readonly connectedMs: number;
  readonly requests: number;
  readonly watches: number;
}

/** The dependencies and settings of a ZooKeeper door. */
export interface ZookeeperDoorOptions {
  readonly node: NodeAccess;
  /**
   * The view of other clusters. If omitted, the door serves only data available on its own node.
   */
  readonly platform?: PlatformView | undefined;
  /**
   * Returns the platform id, or "" if there is none. Sessions from another platform are rejected.
   */
  readonly platformId?: (() => string) | undefined;
  /** The host and port to listen on. Port 0 selects any free port. */
  readonly host: string;
  readonly port: number;
  /** Path of the znode that clients see as `/`. */
  readonly root: string;
  /** See `DoorContext`. */
  readonly storeId?: string | undefined;
  /** See `DoorPlace`. */
  readonly status: (withPaths?: boolean) => Promise<NodeState>;
  /** Whether a caller may list clients and their paths. By default, all callers may. */
  readonly mayInspect?: ((identities: readonly string[]) => boolean) | undefined;
  /** SASL users and superusers. By default, there are none. */
  readonly accounts?: ZookeeperAccounts | undefined;
  readonly log: Pick<Log, "info" | "error">;
  /** Defaults to the machine's time and randomness. */
  readonly runtime?: Runtime | undefined;
  /** Draws the passwords of sessions. Defaults to the machine's secure generator. */
  readonly secretBytes?: ((count: number) => Uint8Array) | undefined;
  readonly admission: AdmissionControl;
  /** The door's TLS certificates. If omitted, the door serves plaintext. */
  readonly security?: PortSecurity | undefined;
}

/** The settings of a door that can change while it is open. */
type Entrance = Pick<ZookeeperDoorOptions, "host" | "port" | "security" | "accounts">;

const zoneCheckMs = 100;

/** Serves unmodified ZooKeeper clients on a node. */
export class ZookeeperDoor {
  readonly #port = new DoorPort((socket) => this.adopt(socket));
  /** Open connections share this object, so their next login sees a change. */
  readonly #accounts: ZookeeperAccounts;
  readonly #facts: DoorFacts;
  readonly #options: ZookeeperDoorOptions;
  readonly #paths: RootedPaths;
  readonly #system: SystemNodes;
  readonly #readers: ReadOnlySessions;
  readonly #context: DoorContext;
  readonly #traffic = new Traffic();
  readonly #words: FourLetterWords;
  readonly #pages: AdminPages;
  readonly #admission: AdmissionControl;
  readonly #connections = new Set<ZookeeperConnection>();
  readonly #window: () => WriteWindow | undefined;
  #zones: unknown;
  #isMirrored = false;
  #stopZoneChecks: (() => void) | undefined;

  private constructor(options: ZookeeperDoorOptions) {
    this.#options = options;
    this.#accounts = { ...options.accounts };
    this.#admission = admissionOf(options.admission, options.root);
    this.#paths = new RootedPaths(options.root);
    this.#system = new SystemNodes(
      this.#paths,
      (path) => options.platform?.has(path) === true,
      (path) => options.platform?.hasQuota?.(path) === true,
    );
    const clusters = new Clusters(options.node, options.root, options.platform);
    const { clock, random } = options.runtime ?? systemRuntime;
    const window = options.storeId === undefined ? undefined : new WriteWindow(clock);
    this.#window = () => (window && options.platform?.hasNeighbours?.() ? window : undefined);
    this.#readers = new ReadOnlySessions(clock);
    this.#context = {
      clock,
      random,
      clusters,
      absent: new AbsentClusters(),
      storeId: options.storeId,
    };
    this.#facts = new DoorFacts(this.#connections, this.#traffic, options, this.#system);
    this.#words = new FourLetterWords(this.#facts);
    this.#pages = new AdminPages(this.#facts, clock);
  }

  /** Opens a door. Rejects if `listen` fails. */
  static async open(options: ZookeeperDoorOptions): Promise<ZookeeperDoor> {
    const door = new ZookeeperDoor(options);
    await door.change(options);
    return door.#start();
  }

  /** Opens a door without a port. It serves the connections that it adopts. */
  static unbound(options: Omit<ZookeeperDoorOptions, "host" | "port">): ZookeeperDoor {
    return new ZookeeperDoor({ ...options, host: "", port: 0 }).#start();
  }

  #start(): this {
    this.#stopZoneChecks = inStep(this.#context.clock, zoneCheckMs, () => this.#checkZones());
    return this;
  }

  /**
   * Takes new settings, and keeps the connections that they admit.
   * @throws if the address cannot be bound. Nothing has changed then.
   */
  async change({ host, port, security, accounts = {} }: Entrance): Promise<void> {
    await this.#port.listen(host, port, this.#admission);
    this.#port.secure(security);
    this.#facts.place = { ...this.#options, host, port };
    const { passwordOf, superUser, superDigest } = accounts;
    Object.assign(this.#accounts, { passwordOf, superUser, superDigest });
    for (const connection of this.#connections) connection.confirmLogins();
  }

  /** The host:port that clients connect to. */
  get address(): string {
    return formatAddress(this.#facts.place.host, this.#port.number);
  }

  /** The connected clients. */
  clients(): readonly DoorClientView[] {
    return [...this.#connections].flatMap((connection) => {
      const { address, sinceMs, received: requests, session, program } = connection;
      const { sessionId = 0 } = session?.welcome ?? {};
      const connectedMs = Math.max(0, Math.floor(this.#context.clock.wallMs()) - sinceMs);
      const watches = session?.watches.size ?? 0;
      return [{ address, program, sessionId, connectedMs, requests, watches }];
    });
  }

  /** Closes all connections; their clients reconnect to another node. */
  async close(): Promise<void> {
    const closed = this.#port.close();
    for (const connection of this.#connections) connection.end("this node is stopping");
    this.#stopZoneChecks?.();
    this.#pages.close();
    await closed;
  }

  /**
   * Notifies sessions of zone changes. A session must learn of its lock's new home cluster before
   * that cluster can fail, so the update cannot wait for the next ping.
   */
  #checkZones(): void {
    const zones = this.#options.platform?.zones();
    const { clusters } = this.#context;
    const isMirrored = clusters.isMirrored(clusters.home);
    if (zones === this.#zones && isMirrored === this.#isMirrored) return;
    this.#zones = zones;
    this.#isMirrored = isMirrored;
    for (const { session } of this.#connections) session?.onZonesChanged();
  }

  /** Serves a client's connection. */
  adopt(socket: Socket): void {
    const { log } = this.#options;
    const connection = new ZookeeperConnection(socket, {
      context: this.#context,
      platformId: this.#options.platformId,
      secretBytes: this.#options.secretBytes,
      paths: this.#paths,
      system: this.#system,
      hidden: new HiddenRecords(this.#options.platform),
      readers: this.#readers,
      traffic: this.#traffic,
      window: this.#window,
      admission: this.#admission,
      accounts: this.#accounts,
      packetBytesMax,
      answerWord: (word, inspector) => this.#words.answer(word, inspector),
      serveHttp: (inspector, isHttp2) => this.#pages.adopt(inspector, isHttp2),
      onFault: (error) => {
        const cause = error instanceof Error ? error.stack : String(error);
        log.error(
          { client: connection.address, cause },
          "closed a ZooKeeper connection after an internal error",
        );
      },
      onEnd: (reason) => {
        this.#connections.delete(connection);
        log.info({ client: connection.address, reason }, "ZooKeeper client disconnected");
      },
    });
    this.#connections.add(connection);
  }
}
