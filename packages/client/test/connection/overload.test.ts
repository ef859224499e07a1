import { type IRequest, orderHint } from "@meridian/wire";
import { expect, test } from "vitest";
import { SendWindow } from "../../src/connection/send-window.ts";
import { draftRequest } from "../../src/operations/request.ts";
import { refused } from "../fakes/fake-cluster.ts";
import { attached, codeOf } from "../fakes/scene.ts";

/** Rejects writes while more than `writesMax` are in flight, like an overloaded server. */
function bounded(
  fleet: Awaited<ReturnType<typeof attached>>["fleet"],
  perSecond: number,
  writesMax: number,
): { refusals: number } {
  const { runtime } = fleet;
  const told = { refusals: 0 };
  let [waiting, sinceMs] = [0, runtime.nowMs()];
  fleet.server("global-us-east-1").script = (request: IRequest) => {
    if (request.sequence === 0) return undefined;
    const nowMs = runtime.nowMs();
    waiting = Math.max(0, waiting - ((nowMs - sinceMs) * perSecond) / 1_000);
    sinceMs = nowMs;
    if (waiting >= writesMax) {
      told.refusals += 1;
      return refused("OVERLOADED", { retryAfterMs: 100 });
    }
    waiting += 1;
    return undefined;
  };
  return told;
}

test("a burst beyond what a cluster takes is done in its order, most asked for once", async () => {
  const { fleet, client } = await attached();
  const told = bounded(fleet, 1_000, 200);
  const session = client.session();
  const done: number[] = [];
  const all = Promise.all(
    Array.from({ length: 3_000 }, (_, at) => {
      return new Promise<void>((resolve, reject) => {
        session.set("/global/a", new Uint8Array(0), (error) => {
          if (error !== undefined) return reject(error);
          done.push(at);
          resolve();
        });
      });
    }),
  );
  await fleet.runtime.until(all);
  expect(done).toEqual(Array.from({ length: 3_000 }, (_, at) => at));
  const sequences = fleet.cluster("global").applied.map((each) => Number(each.split(" ")[0]));
  expect(sequences).toEqual(sequences.toSorted((a, b) => a - b));
  expect(fleet.cluster("global").overtaken).toBe(0);
  // Only the initial burst is rejected, plus a few of the requests sent as room became available.
  expect(told.refusals).toBeLessThan(6_000);
});

test("while a cluster takes less than is asked for, new requests are refused soon", async () => {
  const { fleet, client } = await attached();
  const { runtime } = fleet;
  bounded(fleet, 100, 50);
  const session = client.session();
  const [tookMs, refusedMs]: [number[], number[]] = [[], []];
  for (let atMs = 0; atMs < 20_000; atMs += 2) {
    const beganMs = runtime.nowMs();
    session.set("/global/a", new Uint8Array(0), (error) => {
      const ms = runtime.nowMs() - beganMs;
      if (error === undefined) tookMs.push(ms);
      else if (error.code === "OVERLOADED" && error.retryAfterMs > 0) refusedMs.push(ms);
      else throw error;
    });
    await runtime.run(2);
  }
  expect(tookMs.length).toBeGreaterThan(1_000);
  expect(refusedMs.length).toBeGreaterThan(5_000);
  expect(Math.max(...refusedMs)).toBe(0);
  // Measure from the moment at which the throughput is known.
  expect(Math.max(...tookMs.slice(tookMs.length / 2))).toBeLessThan(2_500);
  // Queued requests finish well before their deadline, as do those sent after the load ends.
  await runtime.run(8_000);
  const beganMs = runtime.nowMs();
  expect(await runtime.until(codeOf(client.set("/global/a", "x")))).toBe("none");
  expect(runtime.nowMs() - beganMs).toBeLessThan(200);
});

test("a read that is abandoned behind a refused write blocks nothing", async () => {
  const { fleet, client } = await attached();
  let refusals = 0;
  fleet.server("global-us-east-1").script = (request: IRequest) => {
    if (request.get !== undefined) return "drop";
    if (request.sequence === 0 || refusals > 0) return undefined;
    refusals += 1;
    return refused("OVERLOADED", { retryAfterMs: 100 });
  };
  const session = client.session();
  const outcomes: string[] = [];
  const settle = (error: { code: string } | undefined): void => {
    outcomes.push(error?.code ?? "none");
  };
  session.set("/global/a", new Uint8Array(0), settle);
  const read = draftRequest();
  read.get = { path: "/global/a" };
  session.submit(read, settle, 300);
  await fleet.runtime.run(1_500);
  expect(refusals).toBe(1);
  expect(outcomes.toSorted()).toEqual(["DEADLINE", "none"]);
  expect(await fleet.runtime.until(codeOf(client.set("/global/a", "x")))).toBe("none");
});

test("the window is narrowed once for all that was on its way, and grows until it is none", () => {
  const window = new SendWindow();
  expect(window.isNarrow).toBe(false);
  window.refused(1_000, 200, 10, 20);
  for (let late = 0; late < 50; late += 1) window.refused(900, 900, 15, 30 + late);
  expect(window.room(0)).toBe(500);
  expect(window.room(600)).toBe(0);
  window.refused(500, 400, 40, 50);
  expect(window.room(0)).toBe(125);
  for (let done = 0; done < 125; done += 1) window.answered();
  expect(window.room(0)).toBe(250);
  for (let done = 0; done < 250; done += 1) window.answered();
  expect(window.room(0)).toBe(281);
  window.refused(10, 9, 60, 70);
  expect(window.room(0)).toBe(64);
  for (let done = 0; done < 200_000; done += 1) window.answered();
  expect(window.isNarrow).toBe(false);
});

test("writes that are refused only for their order do not make new ones fail", async () => {
  const { fleet, client } = await attached();
  const { runtime } = fleet;
  const untilMs = runtime.nowMs() + 1_500;
  fleet.server("global-us-east-1").script = ({ sequence }: IRequest) => {
    if (sequence === 0 || runtime.nowMs() > untilMs) return undefined;
    return refused("OVERLOADED", { retryAfterMs: 50, hint: orderHint });
  };
  const writes = [];
  for (let count = 0; count < 10; count += 1) {
    writes.push(codeOf(client.set("/global/a", "")));
    await runtime.until(new Promise<void>((resolve) => runtime.after(140, resolve)));
  }
  expect(new Set(await runtime.until(Promise.all(writes)))).toEqual(new Set(["none"]));
});
