import { expect, test } from "vitest";
import type { Message } from "../src/index.ts";
import { majority } from "../src/index.ts";
import { bytes } from "./support/codec.ts";
import type { SoloOptions } from "./support/solo.ts";
import { Solo } from "./support/solo.ts";

const leaseMs = 50;

/** A leader of term 1 whose first entry is committed. Its clock reads 1000. */
function leader(options: SoloOptions = {}): Solo {
  const solo = new Solo({ leaseMs, ...options });
  pass(solo, 10);
  solo.lead();
  solo.accept("b", 1);
  solo.raft.tick(1000);
  solo.raft.tick(1000);
  solo.flush();
  return solo;
}

/** Advances the clock, so that a newly started member may vote again. */
function pass(solo: Solo, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) solo.raft.tick();
  solo.flush();
}

function answer(from: string, sentMs: number): Extract<Message, { type: "heartbeat-answer" }> {
  return { type: "heartbeat-answer", from, to: "a", term: 1, context: 0, sentMs, leaseMs };
}

/** Whether a read is served without contacting other members. */
function readsAt(solo: Solo, nowMs: number | undefined): boolean {
  solo.reads.length = 0;
  solo.raft.readIndex(1, nowMs);
  solo.flush();
  return solo.reads.length > 0;
}

const question = { type: "vote", from: "b", to: "a", index: 9, logTerm: 9 } as const;

test("heartbeats carry their sending time, and answers return it", () => {
  const solo = new Solo({ leaseMs });
  pass(solo, 10);
  solo.lead();
  solo.raft.tick(1000.9);
  solo.raft.tick(1001.2);
  expect(solo.flush()).toContainEqual(
    expect.objectContaining({ type: "heartbeat", to: "b", sentMs: 1001 }),
  );
  const follower = new Solo({ leaseMs });
  const beat = { type: "heartbeat", from: "b", to: "a", term: 1, commit: 0, context: 0 } as const;
  expect(follower.step({ ...beat, sentMs: 77 })).toMatchObject([{ sentMs: 77, leaseMs }]);
  expect(follower.step(beat)[0]).not.toHaveProperty("sentMs");
});

test("a lease runs from when heartbeats were sent, not from their answers", () => {
  const solo = leader();
  expect(readsAt(solo, 1000)).toBe(false);
  solo.step(answer("b", 1000));
  expect(readsAt(solo, 1049)).toBe(true);
  expect(solo.reads).toEqual([{ context: 1, index: 1 }]);
  expect(readsAt(solo, 1050)).toBe(false);
});

test("a lease lasts as long as the voter says, and not at all if it states no duration", () => {
  const solo = leader();
  solo.step({ ...answer("b", 1000), leaseMs: undefined });
  expect(readsAt(solo, 1000)).toBe(false);
  solo.step({ ...answer("c", 1000), leaseMs: 10 });
  expect([readsAt(solo, 1009), readsAt(solo, 1010)]).toEqual([true, false]);
});

test("a voter neither votes nor campaigns while it owes the promise of an earlier run", () => {
  const solo = new Solo({ owedTicks: 25, term: 1 });
  for (let tick = 0; tick < 25; tick++) {
    expect(solo.step({ ...question, term: 2, transfer: false })).toEqual([]);
    solo.raft.tick();
  }
  expect(solo.step({ ...question, term: 2, transfer: false })).toMatchObject([{ reject: false }]);
});

test("a leader without a quorum steps down after its own timeout, not after a lease", () => {
  const timing = { electionTicks: 4, electionJitterTicks: 0, heartbeatTicks: 2, leaseTicks: 4 };
  const solo = new Solo({ timing: { ...timing, stepDownTicks: 10 } });
  solo.lead();
  pass(solo, 9);
  expect(solo.raft.status().role).toBe("leader");
  pass(solo, 1);
  expect(solo.raft.status().role).toBe("follower");
});

test("a lease also serves the read of a follower, at the time of its arrival", () => {
  const solo = leader();
  solo.step(answer("b", 1000));
  const answersAt = (nowMs: number | undefined): readonly Message[] => {
    solo.raft.step({ type: "read-index", from: "c", to: "a", term: 1, context: 7 }, nowMs);
    return solo.flush().filter(({ type }) => type === "read-index-answer");
  };
  expect(answersAt(1049)).toMatchObject([{ to: "c", context: 7, index: 1, reject: false }]);
  expect([answersAt(undefined), answersAt(1050)]).toEqual([[], []]);
});

test("a lease is compared with the time of the read, not of the last tick", () => {
  const solo = leader();
  solo.step(answer("b", 1000));
  solo.raft.tick(1010);
  expect(readsAt(solo, 1049)).toBe(true);
  // The process was suspended, and the read is its first input.
  expect(readsAt(solo, 5000)).toBe(false);
});

test("a clock that seems to go back does not restore a lease", () => {
  const solo = leader();
  solo.step(answer("b", 1000));
  expect(readsAt(solo, 1060)).toBe(false);
  expect(readsAt(solo, 1010)).toBe(false);
});

test("without the time, and at followers, a read takes a round", () => {
  const solo = leader();
  solo.step(answer("b", 1000));
  expect(readsAt(solo, undefined)).toBe(false);
  const from = { from: "b", to: "a", term: 1 } as const;
  expect(solo.step({ type: "read-index", context: 5, ...from })).toContainEqual(
    expect.objectContaining({ type: "heartbeat" }),
  );
});

test("invalid answers, and those of strangers and learners, give no lease", () => {
  const solo = leader({ configuration: majority(["a", "b", "c"], ["l"]) });
  solo.step(answer("b", 9000), answer("x", 1000), answer("l", 1000));
  expect(readsAt(solo, 1001)).toBe(false);
});

test("during a joint change, a lease needs a quorum of each side", () => {
  const configuration = {
    ...majority(["a", "d", "e"]),
    outgoingGroups: majority(["a", "b", "c"]).groups,
  };
  const solo = leader({ configuration });
  solo.accept("d", 1);
  solo.step(answer("b", 1000), answer("c", 1000));
  expect(readsAt(solo, 1001)).toBe(false);
  solo.step(answer("d", 1000));
  expect(readsAt(solo, 1001)).toBe(true);
});

test("a leader has no lease before the first commit of its term", () => {
  const solo = new Solo({ leaseMs, term: 1, terms: [1] });
  pass(solo, 10);
  solo.lead();
  solo.raft.tick(1000);
  solo.raft.tick(1000);
  solo.flush();
  solo.step({ ...answer("b", 1000), term: 2 });
  expect(readsAt(solo, 1001)).toBe(false);
  solo.accept("b", 2);
  expect(readsAt(solo, 1001)).toBe(true);
});

test("a leader has no lease while it hands leadership over", () => {
  const solo = leader();
  solo.raft.propose([bytes("x")]);
  solo.flush();
  solo.accept("b", 2);
  solo.step(answer("b", 1000));
  // The target is behind and has not been asked to campaign yet.
  expect(solo.raft.transferLeadership("c")).toBe("started");
  expect(readsAt(solo, 1001)).toBe(false);
});

test("a leader has no lease in a term in which it asked a voter to campaign", () => {
  const solo = leader();
  solo.raft.transferLeadership("b");
  solo.flush();
  for (let tick = 1; tick <= 12; tick++) {
    solo.raft.tick(1000 + tick);
    solo.flush();
    solo.step(answer("b", 1000 + tick), answer("c", 1000 + tick));
  }
  expect(solo.raft.status()).toMatchObject({ role: "leader", transferTo: undefined });
  expect(readsAt(solo, 1013)).toBe(false);
});

test("a leader that stepped down has no lease", () => {
  const solo = leader();
  solo.step(answer("b", 1000));
  solo.step({
    type: "append-answer",
    from: "c",
    to: "a",
    term: 2,
    index: 0,
    reject: true,
    hint: 0,
    logTerm: 0,
  });
  expect(readsAt(solo, 1001)).toBe(true);
  expect(solo.reads).toEqual([{ context: 1, index: undefined }]);
});

test("a witness has no lease", () => {
  const solo = leader({ configuration: { ...majority(["a", "b", "c"]), witnesses: ["a"] } });
  solo.step(answer("b", 1000));
  readsAt(solo, 1001);
  expect(solo.reads).toEqual([{ context: 1, index: undefined }]);
});

test("a single voter has a lease as long as it leads", () => {
  const solo = new Solo({ leaseMs, configuration: majority(["a"]) });
  for (let tick = 1; tick <= 10; tick++) solo.raft.tick(tick);
  solo.flush();
  solo.flush();
  expect(solo.raft.status().role).toBe("leader");
  expect(readsAt(solo, 5000)).toBe(true);
});

test("after answering a heartbeat, a voter helps no other candidate, even in a later term", () => {
  const solo = new Solo({ leaseMs });
  pass(solo, 10);
  solo.step({ type: "heartbeat", from: "c", to: "a", term: 1, commit: 0, context: 0 });
  // A long-delayed response to one of the member's own requests.
  solo.step({ type: "pre-vote-answer", from: "b", to: "a", term: 5, reject: true });
  expect(solo.raft.status()).toMatchObject({ term: 5, leader: undefined });
  for (const term of [5, 6]) {
    expect(solo.step({ ...question, term, transfer: false })).toEqual([]);
    expect(solo.step({ ...question, type: "pre-vote", term, transfer: false })).toEqual([]);
  }
  solo.raft.campaign({ byHand: true });
  expect(solo.flush()).toEqual([]);
  pass(solo, 9);
  expect(solo.step({ ...question, term: 5, transfer: false })).toEqual([]);
  pass(solo, 1);
  expect(solo.step({ ...question, term: 5, transfer: false })).toMatchObject([{ reject: false }]);
});

test("a voter that has just started helps no candidate: it may have answered before", () => {
  const solo = new Solo({ leaseMs, term: 1 });
  expect(solo.step({ ...question, term: 2, transfer: false })).toEqual([]);
  pass(solo, 9);
  expect(solo.step({ ...question, term: 2, transfer: false })).toEqual([]);
  pass(solo, 1);
  expect(solo.step({ ...question, term: 2, transfer: false })).toMatchObject([{ reject: false }]);
});

test("a transfer by the leader overrides the promise, since the leader gave up its lease", () => {
  const solo = new Solo({ leaseMs });
  solo.step({ type: "heartbeat", from: "c", to: "a", term: 1, commit: 0, context: 0 });
  expect(solo.step({ ...question, term: 2, transfer: true })).toMatchObject([{ reject: false }]);
  const target = new Solo({ leaseMs });
  target.step({ type: "heartbeat", from: "c", to: "a", term: 1, commit: 0, context: 0 });
  target.step({ type: "timeout-now", from: "c", to: "a", term: 1 });
  expect(target.raft.status()).toMatchObject({ role: "candidate", term: 2 });
});

test("a voter fills a vacancy only after its promise has ended", () => {
  const solo = new Solo({ leaseMs, term: 1 });
  solo.raft.fillVacancy();
  expect(solo.flush()).toEqual([]);
  const free = new Solo({ term: 1 });
  free.raft.fillVacancy();
  expect(free.flush()).not.toEqual([]);
});
