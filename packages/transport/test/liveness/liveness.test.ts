import { Liveness, Picker, type Report, Suspicion, Watchdog } from "@meridian/transport";
import { expect, onTestFinished, test, vi } from "vitest";
import { afterDelay } from "../../src/clock.ts";

const wayTo = (node: string, role = "global-voter") => {
  return { node, region: node[0]!, cluster: "global", role, address: node };
};
const run = (ms: number) => vi.advanceTimersByTimeAsync(ms);

/** A view of a group that a1 leads. Its members hold probes, as real ones do. */
function scene() {
  vi.useFakeTimers();
  /** The view's own timers. The fake ones include what an earlier file's connections still set. */
  const timers = new Set<object>();
  const after = (delayMs: number, task: () => void) => {
    const cancel = afterDelay(delayMs, () => (timers.delete(cancel), task()));
    timers.add(cancel);
    return () => (timers.delete(cancel), cancel());
  };
  const clock = { nowMs: () => Date.now(), after, defer: queueMicrotask };
  const [silent, probed, held] = [new Set<string>(), new Set<string>(), new Set<() => void>()];
  let report: Report = { term: 1, leader: "a1" };
  const view = new Liveness({
    clock,
    random: () => 1,
    tickMs: 100,
    membersOf: () => ["a1", "a2", "b1", "b2"].map((node) => wayTo(node)),
    detoursTo: () => [wayTo("c1", "detour")],
    probe: ({ node }, { waitMs }) =>
      new Promise((resolve) => {
        const sinceMs = clock.nowMs();
        const answer = () =>
          silent.has(node) || resolve({ ...report, heldMs: Date.now() - sinceMs });
        probed.add(node);
        held.add(answer);
        setTimeout(answer, waitMs);
      }),
  });
  onTestFinished(() => (view.close(), void vi.useRealTimers()));
  const tell = async (news: Report): Promise<void> => {
    report = news;
    for (const answer of held) answer();
    await run(0);
  };
  const contact = view.contactOf(wayTo("a1"));
  contact.named("a1");
  contact.suspicion.measured(1);
  const onSilent = vi.fn<() => void>();
  const watchdog = new Watchdog(view, contact, { onSilent });
  return { view, picker: new Picker(clock), silent, probed, timers, tell, watchdog, onSilent };
}

test("a stream that gets its answers causes no probe, and leaves no timer", async () => {
  const { watchdog, probed, timers } = scene();
  for (let call = 0; call < 20; call += 1) {
    watchdog.expect();
    await run(150);
    watchdog.heard(false);
  }
  await run(200);
  expect([probed.size, timers.size]).toEqual([0, 0]);
});

test("a suspicion is remembered after its member has returned", async () => {
  const { view, silent, tell } = scene();
  view.use("global");
  silent.add("a1");
  await run(3_000);
  silent.clear();
  await tell({ term: 1, leader: "a1" });
  const count = view.suspicionsOf("a1");
  await run(3_000);
  expect([count > 0, view.suspicionsOf("a1"), view.suspicionsOf("b1")]).toEqual([true, count, 0]);
});

test("a slow answer has only its own member probed, and is waited for", async () => {
  const { watchdog, probed, onSilent } = scene();
  watchdog.expect();
  await run(20_000);
  expect([[...probed], onSilent.mock.calls]).toEqual([["a1"], []]);
});

test("the news of a leader ends a silent stream and a delay at once", async () => {
  const { view, watchdog, silent, probed, tell, onSilent } = scene();
  const retried = vi.fn<() => void>();
  silent.add("a1").add("a2");
  watchdog.expect();
  await run(650);
  view.retry().later(retried, 10_000);
  expect([[...probed], onSilent.mock.calls]).toEqual([["a1", "a2", "b1"], []]);
  await tell({ term: 2, leader: "b1" });
  expect([onSilent.mock.calls, retried.mock.calls]).toEqual([[[true]], [[]]]);
});

test("members without a leader lead to a detour, but not during an election", async () => {
  const { view, probed, tell } = scene();
  await tell({ term: 1, leader: "" });
  view.use("global");
  await run(3_000);
  expect([view.standingOf("global"), probed.has("c1")]).toEqual(["electing", false]);
  await tell({ term: 1, leader: "", leaderlessMs: 3_000 });
  await run(2_500);
  expect([view.standingOf("global"), probed.has("c1")]).toEqual(["no-quorum", true]);
});

test("after a failure another region is tried before the neighbours", async () => {
  const { view, picker } = scene();
  const order: string[] = [];
  for (let attempt = 0; attempt < 5; attempt += 1) {
    const [next] = picker.ranked(view.contactsOf("global"));
    order.push(next!.endpoint.node);
    picker.failed(next!);
    await run(1);
  }
  expect(order).toEqual(["a1", "b1", "a2", "b2", "a1"]);
});

test("the leader is tried first, unless it has just failed", async () => {
  const { view, picker } = scene();
  const next = () => picker.ranked(view.contactsOf("global"), { node: "b2" })[0]!;
  expect(next().endpoint.node).toBe("b2");
  picker.failed(next());
  expect(next().endpoint.node).toBe("a1");
  picker.served(next());
  await run(6_000);
  expect(next().endpoint.node).toBe("b2");
});

test("patience follows the round trip and the delays, but not an outage", () => {
  const suspicion = new Suspicion();
  expect(suspicion.patienceMs(0)).toBe(400);
  suspicion.measured(150);
  suspicion.delayed(30_000, 0);
  expect(suspicion.patienceMs(0)).toBe(600);
  suspicion.delayed(700, 0);
  expect([0, 600_000, 1_200_000].map((ms) => suspicion.patienceMs(ms))).toEqual([2_800, 700, 600]);
});

test("a process that stalls probes less often, and takes its stalls for no distance", async () => {
  const { view } = scene();
  const [contact] = view.contactsOf("global");
  view.use("global");
  await run(1_200);
  const { samplesMs } = contact!;
  vi.setSystemTime(Date.now() + 800);
  await run(400);
  expect([view.isStrained, contact!.samplesMs]).toEqual([true, samplesMs]);
  expect(contact!.probe!.dueAtMs - contact!.probe!.sinceMs).toBeGreaterThan(2_000);
  await run(10_000);
  expect(view.isStrained).toBe(false);
});

test("a stream leaves a deposed leader that answers only its heartbeats", async () => {
  const { view, silent, tell, onSilent } = scene();
  const [contact, sinceMs] = [view.contactOf(wayTo("a1")), Date.now()];
  const watchdog = new Watchdog(view, contact, { onSilent, waitedMs: () => Date.now() - sinceMs });
  watchdog.expect();
  watchdog.heard(false);
  await run(400);
  silent.add("a1");
  await tell({ term: 2, leader: "b1" });
  await run(1_000);
  expect(onSilent.mock.calls).toEqual([[true]]);
});
