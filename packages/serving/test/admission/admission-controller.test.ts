import type { Flow, Reservation } from "@meridian/transport";
import { expect, test } from "vitest";
import { AdmissionController } from "../../src/admission/admission-controller.ts";
import {
  admissionLimits,
  type GivenAdmissionLimits,
} from "../../src/admission/admission-limits.ts";
import { FairQueue, type Place } from "../../src/admission/fair-queue.ts";
import { randomOf, VirtualClock } from "../harness/index.ts";

const megabyte = 1_000_000;
const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

/** A node on which each task takes one millisecond, and event loop turns take no time. */
function node(limits: GivenAdmissionLimits = {}) {
  const time = new VirtualClock();
  const done: string[] = [];
  const clock = {
    nowMs: () => time.nowMs(),
    after: (ms: number, run: () => void) => time.after(ms, run),
    defer(run: () => void) {
      time.after(0, () => {
        done.push("|");
        run();
      });
    },
  };
  const controller = new AdmissionController(clock, admissionLimits(limits));
  const flow = (address: string, identities: string[] = [], onDelayed = (): void => undefined) =>
    controller.flow({ address, identities, onDelayed });
  const work = (on: Flow, name: string, cost = 1_000, priority?: "heartbeat"): boolean => {
    const run = (): void => {
      done.push(name);
      time.jump(1);
    };
    return on.run(cost, run, priority);
  };
  const reserve = (on: Flow, name: string, bytes = megabyte): Reservation =>
    on.reserve(bytes, () => done.push(name));
  const order = (): string => done.join("").replaceAll("|", "");
  return { time, done, controller, flow, work, reserve, order };
}

const countOf = (name: string, text: string): number => text.split(name).length - 1;

test("work starts at once until the slice is spent, and then leaves turns for input", async () => {
  const { time, done, flow, work } = node();
  const client = flow("a:1");
  expect(times(6, (at) => work(client, String(at))).map(Number)).toEqual([1, 1, 0, 0, 0, 0]);
  await time.run(100);
  expect(done.join("")).toBe("01|23|45");
});

test.each([
  [100, 2],
  [140, 22],
  [5_000, 102],
])("after %i ms of input, one slice takes %i ms", async (inputMs, sliceMs) => {
  const { time, done, flow, work } = node();
  const client = flow("a:1");
  times(200, () => work(client, "w"));
  time.jump(inputMs);
  await time.run(1_000);
  expect(
    done
      .join("")
      .split("|", 3)
      .map(({ length }) => length),
  ).toEqual([2, sliceMs, 2]);
});

test("requests that come alone never wait", async () => {
  const { time, flow, work } = node();
  const client = flow("a:1");
  for (let at = 0; at < 10; at += 1) {
    expect(work(client, String(at))).toBe(true);
    await time.run(10);
  }
});

test("large answers end a slice by their bytes", async () => {
  const { time, done, flow, work } = node({ sliceMs: 1_000 });
  const client = flow("a:1");
  times(5, (at) => work(client, String(at), 600_000));
  await time.run(100);
  expect(done.join("")).toBe("01|23|4");
});

test("a request beside a flood waits for one piece of it, not for all", async () => {
  const { time, flow, work, order } = node();
  const [flood, other] = [flow("a:1"), flow("a:2")];
  times(1_000, () => work(flood, "f", 16_000));
  time.after(50, () => work(other, "o"));
  await time.run(2_000);
  expect(order().indexOf("o")).toBeLessThanOrEqual(53);
  expect(order()).toHaveLength(1_001);
});

test("callers get the same number of bytes, whatever the size of their requests", async () => {
  const { time, flow, work, order } = node();
  const [large, small] = [flow("a:1"), flow("b:1")];
  times(500, () => work(large, "L", 10_000));
  times(500, () => work(small, "s", 1_000));
  await time.run(2_000);
  expect(countOf("L", order().slice(2, 222))).toBe(20);
});

test.each([
  ["a host", (at: number): [string, string[]] => [`a:${at}`, []]],
  ["an identity", (at: number): [string, string[]] => [`host-${at}:1`, ["user:batch"]]],
])("more connections give %s no larger share", async (_, ownerOf) => {
  const { time, flow, work, order } = node();
  const many = times(20, (at) => flow(...ownerOf(at)));
  const single = flow("b:1");
  times(100, () => many.map((each) => work(each, "m")));
  times(1_000, () => work(single, "s"));
  await time.run(5_000);
  expect(countOf("s", order().slice(0, 1_000))).toBeGreaterThan(480);
  expect(countOf("s", order().slice(0, 1_000))).toBeLessThan(520);
});

test("the last connection of a busy caller waits for one request of each other one", async () => {
  const { time, flow, work, order } = node();
  for (const each of times(100, (at) => flow(`a:${at}`))) times(20, () => work(each, "m"));
  work(flow("a:100"), "o");
  await time.run(5_000);
  expect(order().indexOf("o")).toBeLessThanOrEqual(102);
});

test("peers go before heartbeats, and heartbeats before requests", async () => {
  const { time, flow, work, order } = node({ sliceMs: 4 });
  const [client, peer] = [flow("a:1"), flow("b:1", ["super:node"])];
  times(5, () => work(client, "r"));
  times(2, () => work(client, "h", megabyte / 10, "heartbeat"));
  times(2, () => work(peer, "p", megabyte / 10));
  await time.run(100);
  expect(order()).toBe("rrrrpphhr");
});

test("a flood of heartbeats stops no request", async () => {
  const { time, flow, work, order } = node();
  const flood = flow("a:1");
  times(1_000, () => work(flood, "h", 1_000, "heartbeat"));
  work(flow("b:1"), "r");
  await time.run(2_000);
  expect(order().indexOf("r")).toBe(4);
});

test("large messages are read while there is memory, the smallest share first", async () => {
  const { time, flow, reserve, order } = node({ inFlightBytes: 4.1 * megabyte });
  const flood = flow("a:1");
  const reservations = times(10, (at) => reserve(flood, String(at)));
  expect(reservations.filter(({ isGranted }) => isGranted)).toHaveLength(4);
  reserve(flow("b:1"), "o", 20_000);
  await time.run(1);
  expect(order()).toBe("o");
  reservations[5]?.release();
  reservations[0]?.release();
  reservations[1]?.release();
  await time.run(1);
  expect(order()).toBe("o46");
});

test("a message above the limit is read when it is alone", async () => {
  const { time, flow, reserve } = node({ inFlightBytes: megabyte });
  const [first, second] = times(2, (at) => reserve(flow(`a:${at}`), "", 3 * megabyte));
  expect([first?.isGranted, second?.isGranted]).toEqual([true, false]);
  first?.release();
  await time.run(1);
  expect(second?.isGranted).toBe(true);
});

test.each([
  { what: "a sender that stalls", isWhole: false, ms: 300 },
  { what: "a write that waits for another region", isWhole: true, ms: 1_000 },
])("$what holds the memory of others for $ms ms", async ({ isWhole, ms }) => {
  const { time, flow, reserve } = node({ inFlightBytes: megabyte });
  const stuck = reserve(flow("a:1"), "");
  if (isWhole) stuck.arrived();
  const next = reserve(flow("b:1"), "");
  await time.until("the next is granted", () => next.isGranted);
  expect(time.nowMs()).toBe(ms);
});

test("two hundred senders that have stopped hold the queue for seconds", async () => {
  const { time, flow, reserve } = node();
  const reservations = times(200, (at) => reserve(flow(`a:${at}`), ""));
  await time.until("all were tried", () => reservations.every(({ isGranted }) => isGranted));
  expect(time.nowMs()).toBeLessThan(2_500);
});

test.each([50, 200, 400])("senders %i ms away keep their time for an upload", async (tripMs) => {
  const { time, flow, reserve } = node();
  const reservations = times(200, (at) => reserve(flow(`a:${at}`), ""));
  for (let passedMs = 0; passedMs < 2_000; passedMs += tripMs) {
    await time.run(tripMs);
    for (const reservation of reservations) reservation.moved();
  }
  expect(reservations.filter(({ isGranted }) => isGranted).length).toBeLessThanOrEqual(24);
});

test("a flow hears that it waits, and leaves nothing behind when it closes", async () => {
  const { time, controller, flow, reserve, order } = node({ inFlightBytes: megabyte });
  let heard = 0;
  const [first, second] = [flow("a:1"), flow("b:1", [], () => (heard += 1))];
  reserve(first, "").arrived();
  times(3, () => reserve(second, "never"));
  await time.run(550);
  expect(heard).toBe(5);
  expect(controller.counts()).toMatchObject({
    inFlightBytes: megabyte,
    queues: [
      { waiting: 0 },
      { waiting: 0 },
      { waiting: 0 },
      { queue: "memory", waiting: 3 },
      { waiting: 0 },
    ],
  });
  second.close();
  first.close();
  await time.run(200);
  expect([order(), heard, time.pending, controller.counts().inFlightBytes]).toEqual(["", 5, 0, 0]);
});

test.each(times(20, (seed) => seed + 1))(
  "a fair queue keeps each flow's order, and loses only what is cancelled: seed %i",
  (seed) => {
    const random = randomOf(seed);
    const queue = new FairQueue<{ readonly flow: number }>();
    const flows = times(5, () => [] as Place<{ readonly flow: number }>[]);
    for (let step = 0; step < 2_000 || queue.size > 0; step += 1) {
      const [chance, flow] = [step < 2_000 ? random() : 1, Math.floor(random() * flows.length)];
      const own = flows[flow] ?? [];
      if (chance < 0.55) own.push(queue.add(own, Math.floor(random() * 3) * 500, { flow }));
      else if (chance < 0.8) {
        for (const place of own.splice(Math.floor(random() * own.length), 1)) queue.cancel(place);
      } else {
        const firsts = flows.map((each) => each[0]?.item);
        const taken = queue.take();
        if (taken !== firsts[taken?.flow ?? 0]) throw new Error(`out of order at step ${step}`);
        flows[taken?.flow ?? 0]?.shift();
      }
      expect(queue.size).toBe(flows.flat().length);
    }
  },
);

test("a store with many callers gets no more turns than one with a single caller", async () => {
  const { time, controller, work, order } = node();
  const flow = (store: string, address: string) =>
    controller.flow({ store, address, identities: [] });
  for (const busy of times(20, (at) => flow("/stores/busy", `busy-${at}:1`)))
    times(5, () => work(busy, "b"));
  const quiet = flow("/stores/quiet", "quiet:1");
  times(10, () => work(quiet, "q"));
  await time.run(1_000);
  expect(order().lastIndexOf("q")).toBeLessThan(25);
});

const ofStore = ({ controller }: ReturnType<typeof node>, store: string): Flow =>
  controller.flow({ address: "host:1", identities: [], store });

test("a store with slow requests gets no more time than one with quick ones", async () => {
  const own = node();
  const [slow, quick] = [ofStore(own, "/slow"), ofStore(own, "/quick")];
  times(50, () => slow.run(1_000, () => (own.done.push("s"), own.time.jump(20))));
  times(100, () => own.work(quick, "q"));
  await own.time.run(2_000);
  expect(countOf("s", own.order().replace(/s+$/, ""))).toBeLessThan(8);
});

test("a flood that is only queued is named, and no longer once it has ended", async () => {
  const own = node();
  const [loud, quiet] = [ofStore(own, "/loud"), ofStore(own, "/quiet")];
  const named = () => own.controller.uses().filter((it) => it.isAtLimit);
  times(2_500, () => own.work(loud, "l"));
  times(500, () => own.work(quiet, "q"));
  await own.time.run(3_100);
  expect(named()).toMatchObject([{ store: "/loud", resource: "time", caller: "ip:host" }]);
  await own.time.run(5_000);
  expect(named()).toEqual([]);
});

function login(own: ReturnType<typeof node>, store: string, timeoutMs = 60_000) {
  const gone = new AbortController();
  own.time.after(timeoutMs, () => gone.abort());
  return ofStore(own, store).hash(gone.signal, async () => {
    own.done.push(store);
    await new Promise<void>((resolve) => void own.time.after(50, resolve));
    return !gone.signal.aborted;
  });
}

test("hashes run one at a time, by turns, and not for a caller that has left", async () => {
  const own = node();
  const logins = [...times(900, () => login(own, "a", 220)), login(own, "b")];
  await own.time.run(5_000);
  expect(own.order()).toBe("aabaa");
  expect((await Promise.all(logins)).filter((it) => it === undefined)).toHaveLength(896);
  expect(own.controller.ledger.sizeOf("logins")).toBe(0);
});

test("more logins than a node can hash still get in at its full rate", async () => {
  const own = node();
  let admitted = 0;
  const arrive = () => void login(own, "a", 5_000).then((it) => (admitted += Number(it === true)));
  times(2_000, (at) => own.time.after(10 * at, arrive));
  await own.time.run(20_000);
  expect(admitted).toBeGreaterThan(390);
});

test("a login is refused after a long wait", async () => {
  const own = node();
  const logins = times(300, () => login(own, "a"));
  await own.time.run(10_100);
  const refused = (await Promise.all(logins)).filter((it) => it === undefined).length;
  expect(refused).toBeGreaterThan(90);
  expect(own.controller.uses()).toMatchObject([{ resource: "logins", isAtLimit: true }]);
});
