import { ChangeFeed, type ServingNode, SessionService } from "@meridian/serving";
import type { Caller } from "@meridian/transport";
import { type AccessList, type Operation, Tree, verbs } from "@meridian/tree";
import {
  ChangeFrame,
  ClientFrame,
  Consistency,
  type Encodable,
  errorCodeName,
  FollowFrame,
  type IChangeFrame,
  type IOpenChanges,
  type IRequest,
  type IWatch,
  type IWatchEvents,
  type IWatchResponse,
  type MeridianError,
  Request,
  Response,
  ServerFrame,
  Watch,
  WatchEvents,
} from "@meridian/wire";
import { NodeClock, VirtualClock } from "../harness/index.ts";

/** A caller with a certificate. */
export function certified(region: string, role: "client" | "admin" | "node", name: string): Caller {
  const uri = `meridian://shop/${region}/${role}/${name}`;
  return {
    address: "10.0.0.1:1",
    identity: { platform: "shop", region, role, name },
    identities: role === "node" ? [uri, "super:node"] : [uri, `user:${name}`],
    isEncrypted: true,
    signal: new AbortController().signal,
    deadlineMs: 5_000,
  };
}

/** An ACL that permits everything to ann, and nothing to other callers. */
export const onlyAnn: AccessList = [{ permissions: 31, scheme: "user", id: "ann" }];

/** Everything that a caller has received on one stream or call. */
export class Received {
  /** The encoded messages and error texts, with one character per byte. */
  text = "";
  /** The first error code received, or "". */
  code = "";
  readonly events: IWatchEvents["events"][number][] = [];
  readonly frames: IChangeFrame[] = [];

  add(bytes: Uint8Array, error?: { readonly code?: number | undefined }): void {
    this.text += Buffer.from(bytes).toString("latin1");
    if (error?.code !== undefined) this.code ||= errorCodeName(error.code);
  }

  close = (error?: Error): void => {
    this.text += error?.message ?? "";
    this.code ||= (error as MeridianError | undefined)?.code ?? "";
  };
}

const zones = (vault: object): Buffer => {
  const home = { consistency: "regional", home: "eu" };
  const table = [
    { prefix: "/meridian", consistency: "strict" },
    { prefix: "/app", ...home },
    { prefix: "/app/vault", ...home, ...vault },
    { prefix: "/far", consistency: "strict", degraded: "provisional" },
  ];
  return Buffer.from(JSON.stringify(table));
};

/** The services of a node in the region eu, on virtual time. Its tree has /app and /app/vault. */
export class GuardedNode {
  readonly tree: Tree = new Tree();
  /** Paths of the denied requests that were audited. */
  readonly audited: string[] = [];
  readonly #time = new VirtualClock();
  readonly #sessions: SessionService;
  readonly #feed: ChangeFeed;

  constructor() {
    const clock = new NodeClock(this.#time, 1_000);
    const member: ServingNode = {
      place: { node: "eu-1", region: "eu", tier: "regional", cluster: "eu" },
      leader: "eu-1",
      takesPart: true,
      serving: true,
      vouches: true,
      incarnation: 1,
      tree: this.tree,
      ageMs: () => 0,
      reach: ({ index }) => index,
      submit: () => false,
      retryAfterMs: 0,
      barrier: (_, done) => done(true),
      touch: () => {},
    };
    const limits = { streamsMax: 100, timeoutMinMs: 1_000, timeoutMaxMs: 60_000 };
    const record = ({ path }: { path: string }): void => void this.audited.push(path);
    this.#sessions = new SessionService(member, clock, () => 0.5, limits, { record });
    this.#feed = new ChangeFeed(member, clock, this.#sessions.pipeline);
    this.apply({ kind: "bootstrap", cluster: "eu", zones: zones({}), regions: ["ap", "eu"] });
    const nothing = { afterPath: "/", toPath: "/", nodes: [], last: true };
    this.apply({ kind: "seed-remote", origin: "global", incarnation: 1, index: 1, ...nothing });
  }

  apply(operation: Operation, session = 0): void {
    const issued = { session, sequence: 0, acknowledged: 0, timeMs: 1, identities: ["super:test"] };
    const applied = this.tree.apply(this.tree.appliedIndex + 1, 1, { ...issued, operation });
    if (applied.result.kind === "failed") throw new Error(applied.result.message);
    this.#sessions.onApplied(applied);
    this.#sessions.onTurnEnd();
    this.#feed.onTurnEnd();
  }

  /** Creates a node, or sets its data. */
  put(path: string, text: string, acl?: AccessList): void {
    const data = Buffer.from(text);
    const node = { path, data, mode: "persistent", ttlMs: 0, parents: true, acl } as const;
    const isNew = this.tree.stat(path) === undefined;
    this.apply(isNew ? { kind: "create", ...node } : { kind: "set", path, data, version: -1 });
  }

  setAcl(path: string, acl: AccessList | undefined): void {
    this.apply({ kind: "set-acl", path, acl, version: -1 });
  }

  /** Grants ann full access, and grants other callers these verbs on these prefixes. */
  setRules(...others: { prefix: string; verbs: readonly string[] }[]): void {
    const roles = { ann: [{ prefix: "/", verbs }], others };
    const bindings = [
      { role: "ann", to: ["user:ann"] },
      { role: "others", to: ["anyone"] },
    ];
    this.putTable("/meridian/access", JSON.stringify({ version: 1, roles, bindings }));
  }

  /** Makes /app/vault an etcd store with these settings. */
  setStore(settings: object): void {
    const store = { name: "vault", protocol: "etcd", root: "/app/vault", port: 2379 };
    this.putTable("/meridian/stores", JSON.stringify([{ ...store, ...settings }]));
  }

  /** Restricts the residency of /app/vault to eu. */
  restrictVault(outside: "routed" | "refused"): void {
    this.putTable("/meridian/zones", zones({ residency: ["eu"], outside }).toString());
  }

  /** Replicates a system table from the global tier. */
  putTable(path: string, text: string): void {
    const from = this.tree.cursors().get("global")?.index ?? 0;
    const data = Buffer.from(text);
    const stat = { ...this.tree.stat("/meridian/zones")!, mzxid: from + 1, version: from };
    const kind = this.tree.stat(path) === undefined ? "created" : "changed";
    const change = { kind, path, data, stat, mode: "persistent", ttlMs: 0 } as const;
    const source = { origin: "global", incarnation: 1 };
    const transactions = [{ ...source, index: from + 1, timeMs: 1, changes: [change] }];
    this.apply({ kind: "apply-remote", ...source, from, to: from + 1, transactions });
  }

  /** Advances time, so that the node sends its pending messages. */
  settle(): Promise<void> {
    return this.#time.run(500);
  }

  /** Makes a call without a session. */
  async call(caller: Caller, request: Encodable<IRequest>): Promise<Received> {
    const received = new Received();
    const asked = Request.decode(Request.encode({ consistency: Consistency.EVENTUAL, ...request }));
    const { response } = await this.#sessions.calls.answer(asked, caller);
    received.add(Response.encode(response), response.error);
    return received;
  }

  /** Sends a request on a session stream. */
  async stream(
    caller: Caller,
    request: Encodable<IRequest>,
    hello: object = {},
  ): Promise<Received> {
    const received = new Received();
    const sendEncoded = (bytes: Uint8Array): void => {
      const { responses, events, farewell } = ServerFrame.decode(bytes);
      received.add(bytes, farewell ?? [...responses, ...events].find(({ error }) => error)?.error);
      received.events.push(...events.flatMap((report) => report.events));
    };
    const handler = this.#sessions.accept(
      {
        bufferedBytes: 0,
        send: (frame) => sendEncoded(ServerFrame.encode(frame)),
        sendEncoded,
        close: received.close,
      },
      caller,
    );
    const requests = [{ id: 1, consistency: Consistency.EVENTUAL, ...request }];
    handler.onFrame(
      ClientFrame.decode(ClientFrame.encode({ hello: { knowsGroups: true, ...hello }, requests })),
    );
    await this.settle();
    return received;
  }

  /** Calls the Watch method. */
  watch(caller: Caller, watch: Encodable<IWatch>): Received {
    const received = new Received();
    const send = ({ events: report = {} }: Encodable<IWatchResponse>): void => {
      const bytes = WatchEvents.encode(report);
      received.add(bytes, report.error);
      received.events.push(...WatchEvents.decode(bytes).events);
    };
    const stream = { bufferedBytes: 0, send, close: received.close };
    this.#sessions.watch(Watch.decode(Watch.encode(watch)), stream, caller);
    return received;
  }

  /** Reports reads of a path, as an edge does. */
  report(path: string): void {
    const handler = this.#feed.accept({ bufferedBytes: 0, send: () => {}, close: () => {} }, {});
    const open = { region: "eu", unpacks: true, chooses: true };
    for (const frame of [{ open }, { reads: [{ path, reads: 100 }] }])
      handler.onFrame(FollowFrame.decode(FollowFrame.encode(frame)));
  }

  /** Opens a change stream after `index`, or from a snapshot if `index` is 0. */
  follow(caller: Partial<Caller>, index: number, options: Encodable<IOpenChanges> = {}): Received {
    const received = new Received();
    const send = (frame: Encodable<IChangeFrame>): void => {
      const bytes = ChangeFrame.encode(frame);
      received.add(bytes);
      received.frames.push(ChangeFrame.decode(bytes));
    };
    const handler = this.#feed.accept({ bufferedBytes: 0, send, close: received.close }, caller);
    const from = { cluster: "eu", incarnation: 1, index };
    const open = { from, prefixes: ["/app"], region: caller.identity?.region ?? "eu", ...options };
    handler.onFrame(FollowFrame.decode(FollowFrame.encode({ open, creditBytes: 2 ** 25 })));
    return received;
  }
}
