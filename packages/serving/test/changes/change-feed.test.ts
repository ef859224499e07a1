import { admissionLimits, ChangeFeed, type ServingNode } from "@meridian/serving";
import { type Change, type Position, type Transaction, Tree } from "@meridian/tree";
import {
  ChangeFrame,
  type Encodable,
  FollowFrame,
  type IChangeFrame,
  type IFollowFrame,
  OpenOutcome,
} from "@meridian/wire";
import { expect, test } from "vitest";
import { unpack } from "@meridian/transport";
import { AdmissionController } from "../../src/admission/admission-controller.ts";
import { NodeClock, VirtualClock, zones } from "../harness/index.ts";

const own = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
const root = "/regions/us-west";

/** A node with a tree, which produces changes for consumers. */
class Producer {
  readonly time: VirtualClock = new VirtualClock();
  readonly clock: NodeClock = new NodeClock(this.time, 1_000);
  readonly tree: Tree = new Tree();
  readonly feed: ChangeFeed;
  incarnation = 1;
  takesPart = true;

  constructor(table: Uint8Array = zones, heldBytes?: number) {
    const incarnation = (): number => this.incarnation;
    const takesPart = (): boolean => this.takesPart;
    const { tree } = this;
    const member: ServingNode = {
      place: { node: "a", region: "us-west", tier: "regional", cluster: "us-west" },
      leader: "a",
      get takesPart() {
        return takesPart();
      },
      serving: true,
      vouches: true,
      get incarnation() {
        return incarnation();
      },
      tree,
      ageMs: () => 0,
      reach: ({ index }) => index,
      submit: () => false,
      retryAfterMs: 0,
      barrier: () => {},
      touch: () => {},
    };
    this.feed = new ChangeFeed(member, this.clock, {
      admission:
        heldBytes === undefined
          ? undefined
          : new AdmissionController(this.clock, admissionLimits({ heldBytes })),
    });
    this.apply({
      kind: "bootstrap",
      cluster: "us-west",
      zones: table,
      regions: ["eu-west", "us-west"],
    });
  }

  apply(operation: Parameters<Tree["apply"]>[2]["operation"]): void {
    const { tree } = this;
    tree.apply(tree.appliedIndex + 1, 1, { ...own, operation });
  }

  create(name: string, bytes: number = 0): void {
    const data = Buffer.alloc(bytes);
    const node = { mode: "persistent", ttlMs: 0, parents: false } as const;
    this.apply({ kind: "create", path: `${root}/${name}`, data, ...node });
  }

  /** Replicates transactions from eu-west, all in one local log entry. */
  takeOver(from: number, bytes: readonly number[]): void {
    const transactions = bytes.map((size, place) => foreign(from + 1 + place, size));
    const to = from + bytes.length;
    const range = { origin: "eu-west", incarnation: 1, from, to };
    this.apply({ kind: "apply-remote", ...range, transactions });
  }
}

function foreign(index: number, bytes: number): Transaction {
  const stat: Change["stat"] = {
    czxid: index,
    mzxid: index,
    pzxid: index,
    ctimeMs: 1,
    mtimeMs: 1,
    version: 0,
    cversion: 0,
    aversion: 0,
    ephemeralOwner: 0,
    dataLength: bytes,
    numChildren: 0,
  };
  const path = `/regions/eu-west/n${index}`;
  const change: Change = {
    kind: "created",
    path,
    data: Buffer.alloc(bytes),
    stat,
    mode: "persistent",
    ttlMs: 0,
  };
  return { index, origin: "eu-west", incarnation: 1, timeMs: 1, changes: [change] };
}

/** A consumer whose credit the test controls. */
class Consumer {
  readonly frames: IChangeFrame[] = [];
  closed = false;
  /** The error that closed the stream, if any. */
  error: Error | undefined;
  buffered = 0;
  /** Whether sent data stays buffered until `drain` is called. */
  buffers = false;
  readonly #handler: ReturnType<ChangeFeed["accept"]>;

  constructor(producer: Producer) {
    const buffered = (): number => this.buffered;
    this.#handler = producer.feed.accept({
      get bufferedBytes() {
        return buffered();
      },
      send: (frame) => {
        const bytes = ChangeFrame.encode(frame);
        if (this.buffers) this.buffered += bytes.byteLength;
        this.frames.push(ChangeFrame.decode(bytes));
      },
      close: (error) => {
        this.closed = true;
        this.error ??= error;
      },
    });
  }

  send(frame: Encodable<IFollowFrame>): void {
    this.#handler.onFrame(FollowFrame.decode(FollowFrame.encode(frame)));
  }

  open(index: number, creditBytes: number = 10_000_000, rest: object = {}): void {
    const from = { cluster: "us-west", incarnation: 1, index };
    this.send({ open: { consumer: "test", from, ...rest }, creditBytes, sentAtMs: 1 });
  }

  /** Consumes all buffered data. */
  drain(): void {
    this.buffered = 0;
    this.#handler.onDrain?.();
  }

  hangUp(): void {
    this.#handler.onClose(undefined);
  }

  get transactions(): readonly string[] {
    return this.frames.flatMap(({ transactions }) =>
      transactions.map(({ origin, index }) => `${origin}/${index}`),
    );
  }

  get position(): Position | undefined {
    return this.frames.findLast(({ bookmark }) => bookmark !== undefined)?.bookmark?.position;
  }

  get outcome(): number | undefined {
    return this.frames[0]?.opened?.outcome;
  }
}

test("a resuming consumer gets the missed changes once, then new ones", () => {
  const producer = new Producer();
  for (const name of ["a", "b", "c"]) producer.create(name);
  const consumer = new Consumer(producer);
  consumer.open(2);
  expect(consumer.outcome).toBe(OpenOutcome.CONTINUE);
  producer.create("d");
  producer.feed.onTurnEnd();
  producer.feed.onTurnEnd();
  expect(consumer.transactions).toEqual(["us-west/3", "us-west/4", "us-west/5"]);
});

test("transactions of one index are never cut apart, however large they are", async () => {
  const producer = new Producer();
  producer.apply({
    kind: "seed-remote",
    origin: "eu-west",
    incarnation: 1,
    index: 10,
    last: true,
    afterPath: "",
    toPath: "",
    nodes: [],
  });
  const first = new Consumer(producer);
  first.open(producer.tree.appliedIndex);
  producer.takeOver(10, [200_000, 200_000, 200_000]);
  producer.create("a");
  producer.feed.onTurnEnd();
  await producer.time.run(1);
  expect(first.transactions).toEqual(["eu-west/11", "eu-west/12", "eu-west/13", "us-west/4"]);
});

test("no more is sent than there is credit for, and all once there is", async () => {
  const producer = new Producer();
  const consumer = new Consumer(producer);
  consumer.open(1, 1);
  for (let count = 0; count < 20; count += 1) producer.create(`n${count}`, 100_000);
  producer.feed.onTurnEnd();
  expect(consumer.transactions).toHaveLength(1);
  for (let round = 0; round < 50; round += 1) {
    const costBytes = consumer.frames.reduce((sum, frame) => sum + frame.costBytes, 0);
    expect(costBytes).toBeLessThan(400_000 + round * 100_000);
    consumer.send({ creditBytes: 100_000 });
    await producer.time.run(1);
  }
  expect(consumer.transactions).toHaveLength(20);
});

test("a bookmark in the middle of a backlog does not say how fresh all is", async () => {
  const producer = new Producer();
  const consumer = new Consumer(producer);
  consumer.open(1, 1);
  for (let count = 0; count < 5; count += 1) producer.create(`n${count}`, 100_000);
  producer.feed.onTurnEnd();
  consumer.send({ sentAtMs: 5 });
  const last = consumer.frames.at(-1)?.bookmark;
  expect(last?.position?.index).toBe(2);
  expect(last?.ages).toEqual([]);
  consumer.send({ creditBytes: 10_000_000 });
  await producer.time.run(1);
  expect(consumer.frames.at(-1)?.bookmark?.ages.map(({ origin }) => origin)).toEqual(["us-west"]);
});

test("bookmarks tell of progress although a filter lets nothing through", async () => {
  const producer = new Producer();
  const consumer = new Consumer(producer);
  consumer.open(1, 10_000_000, { prefixes: ["/shared"] });
  for (let count = 0; count < 9_000; count += 1) producer.create(`n${count}`);
  producer.feed.onTurnEnd();
  await producer.time.run(300);
  expect(consumer.transactions).toEqual([]);
  expect(consumer.position?.index).toBe(producer.tree.appliedIndex);
});

test("a consumer of a cluster's own changes does not get those taken over from others", () => {
  const producer = new Producer();
  producer.apply({
    kind: "seed-remote",
    origin: "eu-west",
    incarnation: 1,
    index: 10,
    last: true,
    afterPath: "",
    toPath: "",
    nodes: [],
  });
  const consumer = new Consumer(producer);
  consumer.open(2, 10_000_000, { ownOnly: true });
  producer.takeOver(10, [10]);
  producer.create("a");
  producer.feed.onTurnEnd();
  expect(consumer.transactions).toEqual(["us-west/4"]);
  expect(consumer.position?.index).toBe(4);
});

test("a new consumer gets a snapshot, then all changes since", async () => {
  const producer = new Producer();
  for (let count = 0; count < 40; count += 1) producer.create(`n${count}`, 100_000);
  const consumer = new Consumer(producer);
  consumer.open(0, 1);
  expect(consumer.outcome).toBe(OpenOutcome.COMPACTED);
  for (let round = 0; consumer.position === undefined; round += 1) {
    // Delete, change and create nodes while the snapshot is being sent.
    if (round < 15) {
      producer.apply({ kind: "delete", path: `${root}/n${39 - round}`, version: -1 });
      producer.apply({
        kind: "set",
        path: `${root}/n${round}`,
        data: Buffer.from("new"),
        version: -1,
      });
      producer.create(`m${round}`);
    }
    producer.feed.onTurnEnd();
    consumer.send({ creditBytes: 256 * 1024 });
    await producer.time.run(1);
  }
  consumer.send({ creditBytes: 10_000_000 });
  await producer.time.run(1);
  const paths = new Set<string>();
  for (const { seed, transactions } of consumer.frames) {
    for (const { path } of seed?.nodes ?? []) paths.add(path);
    for (const { changes } of transactions) {
      for (const { path, kind } of changes) {
        if (kind === 3) paths.delete(path);
        else paths.add(path);
      }
    }
  }
  const children = producer.tree.children(root)?.names ?? [];
  const sent = [...paths].filter((path) => path.startsWith(`${root}/`));
  expect(sent.sort()).toEqual(children.map((name) => `${root}/${name}`).sort());
});

test("a long snapshot that waits for credit is not silent", async () => {
  const producer = new Producer();
  for (let count = 0; count < 10; count += 1) producer.create(`n${count}`, 100_000);
  const consumer = new Consumer(producer);
  consumer.open(0, 1);
  const before = consumer.frames.length;
  await producer.time.run(1_000);
  expect(consumer.frames.length).toBeGreaterThan(before + 3);
  expect(consumer.position).toBeUndefined();
});

test("a node that is not admitted redirects consumers and shows them nothing of its tree", () => {
  const producer = new Producer();
  producer.takesPart = false;
  for (const index of [0, 1]) {
    const consumer = new Consumer(producer);
    consumer.open(index);
    expect(consumer.frames).toEqual([]);
    expect(consumer.error).toMatchObject({ code: "NOT_LEADER" });
  }
  expect(producer.feed.size).toBe(0);
  producer.takesPart = true;
  const consumer = new Consumer(producer);
  consumer.open(1);
  expect(consumer.frames[0]?.opened?.outcome).toBe(OpenOutcome.CONTINUE);
});

test("a position of an abandoned history is answered with the fork, not with changes", () => {
  const producer = new Producer();
  producer.incarnation = 2;
  const consumer = new Consumer(producer);
  consumer.open(1);
  expect([consumer.outcome, consumer.closed]).toEqual([OpenOutcome.FORKED, true]);
});

test("a node that has caught up refuses a position that never existed", async () => {
  const producer = new Producer();
  const reader = new Consumer(producer);
  reader.open(1_000_000);
  await producer.time.run(2_000);
  const outcomes = reader.frames.flatMap(({ opened }) => opened?.outcome ?? []);
  expect(outcomes).toEqual([OpenOutcome.CONTINUE, OpenOutcome.FORKED]);
  expect(reader.frames.every(({ bookmark }) => bookmark === undefined)).toBe(true);
});

test("a region that has more than this node does not take that for fresh", () => {
  const producer = new Producer();
  const region = new Consumer(producer);
  region.open(1_000_000, 10_000, { region: "eu-west", ownOnly: true, unpacks: true });
  const bookmarks = region.frames.flatMap(({ bookmark }) => bookmark ?? []);
  expect(bookmarks.map(({ ages }) => ages)).toEqual([[]]);
});

test("consumers that read nothing, or never open a stream, are cut", async () => {
  const producer = new Producer();
  const [slow, mute] = [new Consumer(producer), new Consumer(producer)];
  slow.open(1);
  slow.buffered = 20_000;
  await producer.time.run(11_000);
  expect([slow.closed, mute.closed]).toEqual([false, true]);
  await producer.time.run(5_000);
  expect(slow.closed).toBe(true);
  expect(producer.feed.size).toBe(0);
});

test("a consumer has time to take a large change over a slow link", async () => {
  const producer = new Producer();
  const slow = new Consumer(producer);
  slow.open(1);
  // At 2 Mbit/s shared by five consumers, one megabyte takes 20 seconds.
  slow.buffered = 1_000_000;
  await producer.time.run(21_000);
  expect(slow.closed).toBe(false);
  await producer.time.run(20_000);
  expect(slow.closed).toBe(true);
});

test("a consumer with credit that does not read is sent a window, and then all", async () => {
  const producer = new Producer();
  const [slow, other] = [new Consumer(producer), new Consumer(producer)];
  slow.open(1);
  other.open(1);
  slow.buffers = true;
  for (let count = 0; count < 40; count += 1) {
    producer.create(`n${count}`, 100_000);
    producer.feed.onTurnEnd();
  }
  expect(other.transactions).toHaveLength(40);
  expect(slow.buffered).toBeLessThan(1_500_000);
  while (slow.transactions.length < 40) {
    slow.drain();
    await producer.time.run(1);
    expect(slow.buffered).toBeLessThan(1_500_000);
  }
  expect(slow.transactions).toEqual(other.transactions);
});

test("a consumer that comes back is sent little in each turn, and all in the end", async () => {
  const producer = new Producer();
  for (let count = 0; count < 2_000; count += 1) producer.create(`n${count}`, 500);
  const consumer = new Consumer(producer);
  consumer.open(1);
  let [sent, largest] = [0, 0];
  while (sent < 2_000) {
    largest = Math.max(largest, consumer.transactions.length - sent);
    sent = consumer.transactions.length;
    // Neither newly applied entries nor extra credit cause more to be sent in the same turn.
    producer.feed.onTurnEnd();
    consumer.send({ creditBytes: 1_000 });
    expect(consumer.transactions).toHaveLength(sent);
    const isMore = (): boolean => sent === 2_000 || consumer.transactions.length > sent;
    await producer.time.until("more is sent", isMore);
  }
  expect(largest).toBeLessThan(120);
});

test("nothing is left to happen once a feed has stopped", async () => {
  const producer = new Producer();
  const consumer = new Consumer(producer);
  consumer.open(1);
  const gone = new Consumer(producer);
  gone.open(0);
  gone.hangUp();
  producer.feed.stop();
  await producer.time.run(1);
  expect(consumer.closed).toBe(true);
  expect(producer.time.pending).toBe(0);
});

test("a place in the history of another cluster is not taken for one in its own", () => {
  const producer = new Producer();
  producer.create("a");
  const consumer = new Consumer(producer);
  const from = { cluster: "eu-west", incarnation: 1, index: 1 };
  consumer.send({ open: { consumer: "test", from }, creditBytes: 1_000 });
  expect(consumer.frames.map(({ opened }) => opened)).toEqual([
    expect.objectContaining({
      outcome: OpenOutcome.MOVED,
      fork: { cluster: "eu-west", incarnation: 0, index: 0 },
    }),
  ]);
  expect(consumer.closed).toBe(true);
});

test("following data that this cluster does not mirror is refused", () => {
  const kept = { consistency: "regional", home: "{region}", replicate: "none" };
  const table = [
    { prefix: "/global", consistency: "strict", replicate: "all" },
    { prefix: "/kept/{region}", ...kept },
  ];
  const producer = new Producer(Buffer.from(JSON.stringify(table)));
  const outcomes = [
    [["/kept/us-west", "/global/a", "/"], OpenOutcome.COMPACTED, undefined],
    [["/global", "/kept/eu-west/a"], OpenOutcome.MOVED, "eu-west"],
  ] as const;
  for (const [prefixes, outcome, owner] of outcomes) {
    const consumer = new Consumer(producer);
    consumer.open(0, 1_000, { prefixes });
    const [opened] = consumer.frames.map((frame) => frame.opened);
    expect([opened?.outcome, opened?.fork?.cluster]).toEqual([outcome, owner]);
    expect(consumer.closed).toBe(outcome === OpenOutcome.MOVED);
  }
});

/** Unpacks the packed frames that a consumer in another region has received. */
function packedOf({ frames }: Consumer): readonly IChangeFrame[] {
  const packed = frames.filter((frame) => frame.packed.byteLength > 0);
  return packed.map((frame) => ChangeFrame.decode(unpack(frame.packed, 1 << 20)));
}

test("to another region changes go packed, if it reads that and it saves something", () => {
  const producer = new Producer();
  const far = new Consumer(producer);
  const near = new Consumer(producer);
  const older = new Consumer(producer);
  far.open(1, 10_000_000, { region: "eu-west", unpacks: true });
  near.open(1, 10_000_000, { region: "us-west", unpacks: true });
  older.open(1, 10_000_000, { region: "eu-west" });
  producer.create("short");
  producer.feed.onTurnEnd();
  expect(packedOf(far)).toEqual([]);
  for (let count = 0; count < 20; count += 1) producer.create(`n${count}`, 100);
  producer.feed.onTurnEnd();
  const plain = near.frames.at(-1);
  expect(plain?.transactions).toHaveLength(20);
  expect(older.frames.at(-1)?.transactions).toEqual(plain?.transactions);
  expect(packedOf(far)[0]?.transactions).toEqual(plain?.transactions);
  expect(far.frames.at(-1)?.costBytes).toBe(plain?.costBytes);
  expect(far.position).toEqual(near.position);
  const bytes = ({ frames }: Consumer): number => ChangeFrame.encode(frames.at(-1) ?? {}).length;
  expect(bytes(far)).toBeLessThan(bytes(near) / 4);
});

test("regions that continue from different indexes soon get the same frames", async () => {
  const producer = new Producer();
  for (let count = 0; count < 1_000; count += 1) producer.create(`n${count}`, 300);
  const regions = [2, 30].map((from) => {
    const consumer = new Consumer(producer);
    consumer.open(from, 10_000_000, { region: "eu-west", unpacks: true, ownOnly: true });
    return consumer;
  });
  await producer.time.run(100);
  const [first = [], second = []] = regions.map(({ frames }) => {
    return frames.map(({ packed }) => Buffer.from(packed).toString("hex")).filter(Boolean);
  });
  expect(second.length).toBeGreaterThan(5);
  expect(second.slice(2)).toEqual(first.slice(-second.length).slice(2));
  for (const { transactions, position } of regions) {
    expect(transactions).toEqual([]);
    expect(position?.index).toBe(producer.tree.appliedIndex);
  }
});

test("a snapshot goes packed to another region", async () => {
  const producer = new Producer();
  for (let count = 0; count < 50; count += 1) producer.create(`n${count}`, 100);
  const far = new Consumer(producer);
  const near = new Consumer(producer);
  far.open(0, 10_000_000, { region: "eu-west", unpacks: true });
  near.open(0, 10_000_000, { region: "us-west", unpacks: true });
  await producer.time.run(1);
  const seeds = near.frames.flatMap(({ seed }) => seed ?? []);
  const large = seeds.filter(({ nodes }) => nodes.length > 10);
  expect(large.length).toBeGreaterThan(0);
  expect(packedOf(far).map(({ seed }) => seed)).toEqual(large);
});

test("consumers with similar prefixes get their own changes", () => {
  const producer = new Producer();
  for (const name of ["a", "b", "a ", "a /regions", "a /regions/us-west"]) producer.create(name);
  const from = producer.tree.appliedIndex;
  // The two prefix lists are identical when joined with spaces.
  const [both, odd] = [new Consumer(producer), new Consumer(producer)];
  both.open(from, 10_000_000, { prefixes: [`${root}/a`, `${root}/b`] });
  odd.open(from, 10_000_000, { prefixes: [`${root}/a ${root}/b`] });
  for (const name of ["a/x", "b/y", "a /regions/us-west/b"]) producer.create(name);
  producer.feed.onTurnEnd();
  const pathsOf = ({ frames }: Consumer): readonly string[] => {
    const transactions = frames.flatMap((frame) => frame.transactions);
    return transactions.flatMap(({ changes }) => changes.map(({ path }) => path));
  };
  expect(pathsOf(both).filter((path) => /\/[xy]$/u.test(path))).toHaveLength(2);
  expect(pathsOf(both)).not.toContain(`${root}/a ${root}/b`);
  expect(pathsOf(odd)).toContain(`${root}/a ${root}/b`);
  expect(pathsOf(odd)).not.toContain(`${root}/b/y`);
});

test("frames to other regions carry the ages only now and then", async () => {
  const producer = new Producer();
  const far = new Consumer(producer);
  far.open(1, 10_000_000, { region: "eu-west", unpacks: true, ownOnly: true });
  const told: (readonly [number, number])[] = [];
  for (let count = 0; count < 12; count += 1) {
    await producer.time.run(10);
    producer.create(`n${count}`);
    producer.feed.onTurnEnd();
    const { position, ages = [] } = far.frames.at(-1)?.bookmark ?? {};
    told.push([position?.index ?? 0, ages.length]);
  }
  expect(told.map(([index]) => index)).toEqual(Array.from({ length: 12 }, (_, at) => at + 2));
  const withAges = told.filter(([, ages]) => ages > 0).length;
  expect(withAges).toBeGreaterThanOrEqual(2);
  expect(withAges).toBeLessThanOrEqual(4);
});

const hiding = (edge: string): Uint8Array => {
  const zone = { prefix: `${root}/vault`, consistency: "regional", home: "us-west", edge };
  const all = { prefix: "/", consistency: "regional", home: "us-west" };
  return Buffer.from(JSON.stringify([all, zone]));
};
/** The stream options sent by edges of this release, and by edges of the first release. */
const [edge, oldEdge] = [{ unpacks: true, edge: { paths: [] } }, { unpacks: true }];

function pathsSentTo({ frames }: Consumer): readonly string[] {
  const seeds = frames.flatMap(({ seed }) => seed?.nodes ?? []);
  const changes = frames.flatMap(({ transactions }) => transactions.flatMap((one) => one.changes));
  return [...seeds, ...changes].map(({ path }) => path).filter((path) => path.startsWith(root));
}

test("a zone that edges do not copy is sent to regions and users, and to no edge", async () => {
  const producer = new Producer(hiding("none"));
  producer.create("vault/old");
  const follow = (index: number, rest: object): Consumer => {
    const consumer = new Consumer(producer);
    consumer.open(index, 10_000_000, { region: "us-west", ...rest });
    return consumer;
  };
  const from = producer.tree.appliedIndex;
  const edges = [0, from].flatMap((index) => [edge, oldEdge].map((rest) => follow(index, rest)));
  const others = [{}, { unpacks: true, ownOnly: true }].map((rest) => follow(0, rest));
  await producer.time.run(1);
  producer.create("open");
  producer.create("vault/new");
  producer.feed.onTurnEnd();
  for (const consumer of edges) {
    expect(pathsSentTo(consumer)).toContain(`${root}/open`);
    expect(pathsSentTo(consumer).filter((path) => path.includes("vault"))).toEqual([]);
    expect(consumer.position?.index).toBe(producer.tree.appliedIndex);
  }
  for (const consumer of others) {
    const secrets = [`${root}/vault/old`, `${root}/vault/new`];
    expect(pathsSentTo(consumer)).toEqual(expect.arrayContaining(secrets));
  }
});

test("an edge begins anew to copy more, and one of an older release to copy less", async () => {
  const producer = new Producer(hiding("mirror"));
  producer.create("vault/old");
  const set = (word: string): void => {
    const data = hiding(word);
    producer.apply({ kind: "set", path: "/meridian/zones", data, version: -1 });
    producer.feed.onTurnEnd();
  };
  const from = producer.tree.appliedIndex;
  const consumers = [edge, oldEdge].map((rest) => {
    const consumer = new Consumer(producer);
    consumer.open(from, 10_000_000, rest);
    return consumer;
  });
  const slow = new Consumer(producer);
  slow.open(0, 1, edge);
  set("none");
  expect(consumers.map(({ closed }) => closed)).toEqual([false, true]);
  // This consumer's snapshot began before the change, and continues without the zone.
  slow.send({ creditBytes: 10_000_000 });
  await producer.time.run(1);
  expect(slow.position?.index).toBe(producer.tree.appliedIndex);
  expect(pathsSentTo(slow).filter((path) => path.includes("vault/"))).toEqual([]);
  const closed = producer.tree.appliedIndex;
  set("mirror");
  expect(consumers[0]?.closed).toBe(true);
  const again = new Consumer(producer);
  again.open(closed, 10_000_000, edge);
  await producer.time.run(1);
  expect(again.outcome).toBe(OpenOutcome.COMPACTED);
  expect(pathsSentTo(again)).toContain(`${root}/vault/old`);
});

test("clients that fill their share with change streams keep no mirror out", () => {
  const producer = new Producer(zones, 1_000_000);
  const opened = (rest: object): Consumer => {
    const consumer = new Consumer(producer);
    consumer.open(1, 1_000, rest);
    return consumer;
  };
  const clients = Array.from({ length: 1_100 }, () => opened({}));
  expect(clients.at(-1)?.error).toMatchObject({ code: "OVERLOADED" });
  expect(opened({ unpacks: true, region: "eu-west" }).closed).toBe(false);
  clients[0]?.hangUp();
  expect(opened({}).closed).toBe(false);
});
