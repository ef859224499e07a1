import { deflateSync } from "node:zlib";
import { ChangeFollower, type FollowOptions, OtherClusters, silentLog } from "@meridian/serving";
import type { FrameHandler } from "@meridian/transport";
import type { Position } from "@meridian/tree";
import {
  ChangeFrame,
  type Encodable,
  FollowFrame,
  type IBookmark,
  type IChangeFrame,
  type IFollowFrame,
  OpenOutcome,
} from "@meridian/wire";
import { expect, test } from "vitest";
import { NodeClock, randomOf, VirtualClock } from "../harness/index.ts";

/** A stream to one producer, whose responses the test supplies. */
interface Stream {
  readonly producer: number;
  readonly sent: IFollowFrame[];
  readonly handler: FrameHandler<IChangeFrame>;
  closed: boolean;
}

/** A follower of several producers, with a record of the callbacks that its owner received. */
class Consumer {
  readonly time: VirtualClock = new VirtualClock();
  readonly clock: NodeClock = new NodeClock(this.time, 5_000);
  readonly streams: Stream[] = [];
  readonly bookmarks: { readonly bookmark: IBookmark; readonly askedAtMs: number }[] = [];
  readonly follower: ChangeFollower;
  from: Position = { cluster: "global", incarnation: 1, index: 7 };
  /** Whether the consumer accepts incoming changes. */
  takes = true;
  /** Indexes of the bookmarks that have arrived. */
  readonly heard: number[] = [];
  /** Called when transactions are delivered. */
  onTransactions: FollowOptions["onTransactions"] = () => {};

  /** With `prefersFirst`, the first producer is in the consumer's region, and all answer probes. */
  constructor(count: number, prefersFirst = false) {
    const producers = Array.from({ length: count }, (_, at) => {
      const place = { node: `${at}`, region: prefersFirst && at === 0 ? "us-west" : "far" };
      const member = { cluster: "global", role: "global-voter" as const, group: "" };
      return { ...place, ...member, address: `${at}`, addressFrom: {} };
    });
    const members = () => Promise.resolve({ membership: { leader: "0" } });
    const { view } = new OtherClusters({
      clock: this.clock,
      random: randomOf(1),
      node: "test",
      region: "us-west",
      topology: () => producers,
      channelTo: prefersFirst ? () => ({ members }) as never : undefined,
    });
    this.follower = new ChangeFollower({
      consumer: "test",
      region: "us-west",
      ownOnly: true,
      log: silentLog,
      producers,
      follow: (address) => (handler) => this.#open(Number(address), handler),
      view,
      from: () => this.from,
      onSeed: () => {},
      onTransactions: (...handed) => this.onTransactions(...handed),
      onBookmark: (bookmark, askedAtMs) =>
        this.bookmarks.push({
          bookmark,
          askedAtMs,
        }),
      onHeard: ({ position }) => this.heard.push(position?.index ?? 0),
      mayTake: () => this.takes,
      clock: this.clock,
    });
  }

  get stream(): Stream {
    const stream = this.streams.at(-1);
    if (stream === undefined) throw new Error("there is no stream");
    return stream;
  }

  /** Delivers a frame from the producer on the latest stream. */
  hear(frame: Encodable<IChangeFrame>): void {
    const bytes = ChangeFrame.encode(frame);
    this.stream.handler.onFrame(ChangeFrame.decode(bytes), bytes.byteLength);
  }

  opened(outcome: number = OpenOutcome.CONTINUE): void {
    this.hear({ opened: { outcome } });
  }

  bookmark(index: number, ageMs: number): void {
    const position = { cluster: "global", incarnation: 1, index };
    const ages = [{ origin: "global", incarnation: 1, index, ageMs }];
    const echoMs = this.stream.sent.findLast(({ sentAtMs }) => sentAtMs > 0)?.sentAtMs ?? 0;
    this.hear({ bookmark: { position, echoMs, heldMs: 0, ages, leader: "0" } });
  }

  #open(producer: number, handler: FrameHandler<IChangeFrame>) {
    const stream: Stream = { producer, sent: [], handler, closed: false };
    this.streams.push(stream);
    return {
      bufferedBytes: 0,
      send: (frame: Encodable<IFollowFrame>) => {
        stream.sent.push(FollowFrame.decode(FollowFrame.encode(frame)));
      },
      close: () => (stream.closed = true),
    };
  }
}

test("a lost stream is opened again where its owner says, at the next producer", async () => {
  const consumer = new Consumer(3);
  consumer.opened();
  expect(consumer.stream.sent[0]?.open?.from?.index).toBe(7);
  consumer.from = { ...consumer.from, index: 9 };
  consumer.stream.handler.onClose(undefined);
  expect(consumer.follower.connected).toBe(false);
  await consumer.time.run(300);
  expect(consumer.streams.map(({ producer }) => producer)).toEqual([0, 1]);
  expect(consumer.stream.sent[0]?.open?.from?.index).toBe(9);
});

test("the round trip and the bytes of a stream are measured", async () => {
  const consumer = new Consumer(1);
  const echoMs = consumer.stream.sent[0]?.sentAtMs ?? 0;
  await consumer.time.run(120);
  const position = { cluster: "global", incarnation: 1, index: 8 };
  // The producer held the request for 20 ms. Data withheld for lack of credit is not traffic.
  const frame = { bookmark: { position, echoMs, heldMs: 20 }, costBytes: 1_000_000 };
  consumer.hear(frame);
  const { roundTripMs, receivedBytes } = consumer.follower.traffic;
  expect(roundTripMs).toBe(100);
  expect(receivedBytes).toBe(ChangeFrame.encode(frame).byteLength);
});

test("a nearer producer that has failed is tried again, but not at once", async () => {
  const consumer = new Consumer(3, true);
  consumer.stream.handler.onClose(undefined);
  await consumer.time.run(500);
  consumer.opened();
  const producerAfter = async (ms: number): Promise<number> => {
    for (let left = ms; left > 0; left -= 250) {
      consumer.bookmark(8, 0);
      await consumer.time.run(250);
    }
    return consumer.stream.producer;
  };
  expect([await producerAfter(4_000), await producerAfter(3_000)]).toEqual([1, 0]);
});

test("a producer that falls silent is left", async () => {
  const consumer = new Consumer(2);
  consumer.opened();
  for (let count = 0; count < 10; count += 1) {
    await consumer.time.run(1_000);
    consumer.bookmark(8, 0);
  }
  expect(consumer.streams).toHaveLength(1);
  await consumer.time.run(8_000);
  expect(consumer.streams[1]?.producer).toBe(1);
  expect(consumer.streams[0]?.closed).toBe(true);
});

test("a producer whose large frame is still arriving is not silent", async () => {
  const consumer = new Consumer(2);
  consumer.opened();
  for (let count = 0; count < 20; count += 1) {
    await consumer.time.run(1_000);
    consumer.stream.handler.onPart?.();
  }
  expect(consumer.streams).toHaveLength(1);
  expect(consumer.follower.contactAtMs).toBe(consumer.clock.nowMs());
  await consumer.time.run(8_000);
  expect(consumer.streams[0]?.closed).toBe(true);
});

test("a producer that is itself out of date is left for another", async () => {
  const consumer = new Consumer(2);
  let begun = 0;
  for (let beat = 0; beat < 300; beat += 1) {
    await consumer.time.run(200);
    if (begun < consumer.streams.length) consumer.opened();
    else consumer.bookmark(8, 5_000 + beat * 200);
    begun = consumer.streams.length;
  }
  const producers = consumer.streams.map(({ producer }) => producer);
  expect(producers.slice(0, 4)).toEqual([0, 1, 0, 1]);
  // If all producers are stale, switching slows down: the whole cluster may be leaderless.
  expect(producers.length).toBeLessThan(25);
});

test("a single producer is kept however old its data is", async () => {
  const consumer = new Consumer(1);
  consumer.opened();
  for (let beat = 0; beat < 50; beat += 1) {
    await consumer.time.run(200);
    consumer.bookmark(8, 1_000_000);
  }
  expect(consumer.streams).toHaveLength(1);
});

test("an abandoned history is followed anew from a snapshot", async () => {
  const consumer = new Consumer(1);
  consumer.opened(OpenOutcome.FORKED);
  consumer.stream.handler.onClose(undefined);
  await consumer.time.run(500);
  expect(consumer.stream.sent[0]?.open?.from?.index).toBe(0);
  consumer.opened(OpenOutcome.COMPACTED);
  consumer.stream.handler.onClose(undefined);
  await consumer.time.run(500);
  expect(consumer.stream.sent[0]?.open?.from?.index).toBe(7);
});

test("the bookmark of a frame that could not be dealt with proves nothing", () => {
  const consumer = new Consumer(1);
  consumer.opened();
  consumer.onTransactions = () => consumer.follower.restart("the log is full");
  const position = { cluster: "global", incarnation: 1, index: 8 };
  const ages = [{ origin: "global", incarnation: 1, index: 8, ageMs: 0 }];
  consumer.hear({
    transactions: [{ index: 8, origin: "global", incarnation: 1 }],
    bookmark: { position, echoMs: 5_000, heldMs: 0, ages, leader: "0" },
  });
  expect(consumer.bookmarks).toEqual([]);
});

test("packed frames are handed over unpacked, and requested again if damaged", async () => {
  const consumer = new Consumer(1);
  const handed: (readonly [readonly number[], number])[] = [];
  consumer.onTransactions = (transactions, costBytes) => {
    handed.push([transactions.map(({ index }) => index), costBytes]);
  };
  consumer.opened();
  const transactions = [8, 9].map((index) => ({ index, origin: "global", incarnation: 1 }));
  const packed = deflateSync(ChangeFrame.encode({ transactions }));
  consumer.hear({ packed, costBytes: 500 });
  expect(handed).toEqual([[[8, 9], 500]]);
  const large = ChangeFrame.encode({ transactions, packed: Buffer.alloc(5 << 20) });
  for (const bad of [packed.subarray(0, -1), deflateSync(large), deflateSync(Buffer.from([7]))]) {
    const streams = consumer.streams.length;
    consumer.hear({ packed: bad, costBytes: 500 });
    expect(consumer.stream.closed).toBe(true);
    await consumer.time.run(3_000);
    expect(consumer.streams).toHaveLength(streams + 1);
    consumer.opened();
  }
  expect(handed).toHaveLength(1);
});

/**
 * Sends changes and their bookmarks in one burst. The result collects their indexes on delivery.
 */
function sendBacklog(consumer: Consumer, count: number): readonly number[] {
  const handed: number[] = [];
  consumer.onTransactions = (transactions) => {
    handed.push(...transactions.map(({ index }) => index));
  };
  consumer.opened();
  for (let index = 8; index < 8 + count; index += 1) {
    const position = { cluster: "global", incarnation: 1, index };
    const transactions = [{ index, origin: "global", incarnation: 1 }];
    consumer.hear({ transactions, bookmark: { position }, costBytes: 64 * 1024 });
  }
  return handed;
}

test("of a backlog one frame is handed over before other input is read", async () => {
  const consumer = new Consumer(1);
  const handed = sendBacklog(consumer, 5);
  for (let count = 1; count < 5; count += 1) {
    expect(handed).toHaveLength(count);
    await consumer.time.until("more is handed over", () => handed.length > count, 10);
  }
  expect(handed).toEqual([8, 9, 10, 11, 12]);
});

test("an owner that is busy gets nothing but the news of bookmarks", async () => {
  const consumer = new Consumer(1);
  consumer.takes = false;
  const handed = sendBacklog(consumer, 3);
  await consumer.time.run(100);
  expect([handed, consumer.heard]).toEqual([[], [8, 9, 10]]);
  consumer.takes = true;
  consumer.follower.resume();
  await consumer.time.run(100);
  expect(handed).toEqual([8, 9, 10]);
});

test("what waits on a lost stream is asked for again, not handed over", async () => {
  const consumer = new Consumer(1);
  const handed = sendBacklog(consumer, 3);
  consumer.stream.handler.onClose(undefined);
  await consumer.time.run(1_000);
  expect([handed, consumer.streams.length]).toEqual([[8], 2]);
});

test("beginning again many times leaves one attempt, and stopping leaves none", async () => {
  const consumer = new Consumer(1);
  consumer.opened();
  const pending = consumer.time.pending;
  for (let count = 0; count < 100; count += 1) consumer.follower.restart("again");
  expect(consumer.time.pending).toBe(pending + 1);
  consumer.follower.stop();
  // Only the view's last tick is left.
  expect(consumer.time.pending).toBe(1);
  await consumer.time.run(10_000);
  expect([consumer.streams.length, consumer.time.pending]).toEqual([1, 0]);
});

test("late frames of an old stream are ignored", async () => {
  const consumer = new Consumer(1);
  consumer.opened();
  const [old] = consumer.streams;
  consumer.follower.restart("again");
  await consumer.time.run(1_000);
  const frame = { bookmark: { echoMs: 5_000, heldMs: 0, ages: [] } };
  old?.handler.onFrame(ChangeFrame.decode(ChangeFrame.encode(frame)));
  expect(consumer.bookmarks).toEqual([]);
});

test("the time since the producer was asked is never underestimated", async () => {
  const consumer = new Consumer(1);
  consumer.opened();
  const askedAtMs = consumer.clock.nowMs();
  const echoMs = consumer.stream.sent[0]?.sentAtMs ?? 0;
  await consumer.time.run(700);
  consumer.hear({ bookmark: { echoMs, heldMs: 200, ages: [] } });
  const told = consumer.bookmarks[0]?.askedAtMs ?? Infinity;
  expect(told).toBeLessThanOrEqual(askedAtMs + 200);
  expect(told).toBeGreaterThan(askedAtMs + 190);
});

test("little credit goes back with the next question, much at once, none twice", async () => {
  const consumer = new Consumer(1);
  consumer.opened();
  const { sent } = consumer.stream;
  const given = (): number => sent.reduce((sum, { creditBytes }) => sum + creditBytes, 0);
  const windowBytes = given();
  for (let change = 0; change < 100; change += 1) consumer.follower.credit(1_000);
  expect(sent).toHaveLength(1);
  await consumer.time.run(2_000);
  expect(sent).toHaveLength(2);
  expect(given() - windowBytes).toBe(100_000);
  consumer.follower.credit(windowBytes / 2);
  expect(sent).toHaveLength(3);
  expect(given() - windowBytes).toBe(100_000 + windowBytes / 2);
});

test("a new stream begins with the whole window, whatever was owed on the one before", async () => {
  const consumer = new Consumer(1);
  consumer.opened();
  const [windowBytes] = consumer.stream.sent.map(({ creditBytes }) => creditBytes);
  consumer.follower.credit(1_000);
  consumer.follower.restart("again");
  consumer.follower.credit(1_000);
  await consumer.time.run(500);
  consumer.opened();
  expect(consumer.streams).toHaveLength(2);
  await consumer.time.run(2_000);
  const { sent } = consumer.stream;
  expect(sent.map(({ creditBytes }) => creditBytes)).toEqual([windowBytes, 0]);
});
