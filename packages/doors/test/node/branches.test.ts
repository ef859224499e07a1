import { systemClock } from "@meridian/serving";
import { Branches as Named, Response, Welcome } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Settle } from "../../src/node/access.ts";
import { Branches } from "../../src/node/branches.ts";
import type { ClusterStream } from "../../src/node/cluster-stream.ts";

const timeoutMs = 12_000;
const nothing = (): void => undefined;
const welcome = Welcome.decode(Welcome.encode({}));
const answer = Response.decode(Response.encode({}));

/** A session with ephemeral znodes in eu-west, which answers no ping until `answerAll`. */
function silentBranch() {
  vi.useFakeTimers();
  const events: string[] = [];
  const owed: Settle[] = [];
  const submit = (_: unknown, settle: Settle) => owed.push(settle);
  const stream = { welcome, submit, flush: nothing, close: nothing } as unknown as ClusterStream;
  let open = nothing;
  const branches: Branches = new Branches({
    clock: { ...systemClock, nowMs: () => Date.now() },
    home: "us-west",
    stream,
    hello: { timeoutMs },
    connect(_cluster, _hello, opening) {
      open = () => opening.welcome(welcome);
      return stream;
    },
    onReady: nothing,
    onMuted: (isMuted) => events.push(isMuted ? "muted" : "unmuted"),
    onLost(cluster) {
      events.push(`${cluster} is lost`);
      branches.close();
    },
  });
  onTestFinished(() => {
    branches.close();
    vi.useRealTimers();
  });
  branches.learn(Named.decode(Named.encode({ clusters: ["eu-west"] })));
  open();
  const answerAll = (): void => owed.splice(0).forEach((settle) => settle(answer));
  return { branches, events, answerAll };
}

test("a silent vital branch mutes its client, and is lost before it expires", () => {
  const { events } = silentBranch();
  vi.advanceTimersByTime(timeoutMs / 2);
  expect(events).toEqual(["muted"]);
  vi.advanceTimersByTime(timeoutMs / 2 - 1);
  expect(events).toEqual(["muted", "eu-west is lost"]);
});

test("only the answer to a recent ping unmutes the client", () => {
  const { events, answerAll } = silentBranch();
  vi.advanceTimersByTime(timeoutMs / 2);
  answerAll();
  expect(events).toEqual(["muted"]);
  vi.advanceTimersByTime(timeoutMs / 12);
  answerAll();
  expect(events).toEqual(["muted", "unmuted"]);
});

test("a client that reads rarely hears nothing until the home has confirmed its session", () => {
  const { branches, events, answerAll } = silentBranch();
  for (let step = 0; step < 6; step += 1) {
    vi.advanceTimersByTime(timeoutMs / 12);
    answerAll();
  }
  branches.onActive();
  expect(events).toEqual(["muted"]);
  answerAll();
  expect(events).toEqual(["muted", "unmuted"]);
});
