import type { Session, Tree } from "@meridian/tree";
import type { Encodable, IRequest } from "@meridian/wire";
import { expect, test } from "vitest";
import { SessionCopies } from "../src/mirrors/session-keeper.ts";

const timeoutMs = 4_000;

/** Creates a keeper at the old home of two sessions, and records its calls to the new home. */
function scene() {
  const told: string[] = [];
  const execute = (cluster: string, { keepSessions }: Encodable<IRequest>): Promise<never> => {
    const { sessions, closed, open: isOpening } = keepSessions ?? {};
    const ids = (closed ?? sessions ?? []).map(({ sessionId }) => sessionId).join(" ");
    if (cluster === "silent") return new Promise(() => undefined);
    told.push(`${closed ? "close" : isOpening ? "open" : "keep"} ${ids}`);
    return Promise.resolve({} as never);
  };
  const secret = new Uint8Array(16);
  const open = new Map([1, 2].map((id) => [id, { id, timeoutMs, secret } as Session]));
  const moving = new Map<string, ReadonlySet<Session>>();
  const silentMs = new Map<number, number>();
  let nowMs = 0;
  const tree = {
    session: (id: number) => open.get(id),
    holding: { zones: { isMoving: false } },
    movingSessions: () => moving,
    departedSessions: () => new Map(open.size > 0 ? [["eu-west", new Set(open.values())]] : []),
  } as unknown as Tree;
  const silenceMs = (id: number): number => silentMs.get(id) ?? 0;
  const keeper = new SessionCopies({
    member: { tree, others: { execute }, silenceMs, touch: () => {}, forgetSession: () => {} },
    clock: { nowMs: () => nowMs } as never,
    log: { info: () => undefined, warn: () => undefined } as never,
  });
  const look = async (): Promise<readonly string[]> => {
    nowMs += 500;
    keeper.look();
    await new Promise(setImmediate);
    return told.splice(0);
  };
  return { open, moving, silentMs, look };
}

test("sessions that stay are kept alive where their nodes are, and closed there", async () => {
  const { open, look } = scene();
  expect(await look()).toEqual(["keep 1 2"]);
  open.delete(1);
  expect(await look()).toEqual(["close 1", "keep 2"]);
  expect(await look()).toEqual(["keep 2"]);
});

test("a session that ended by its timeout may go on elsewhere, and is not closed", async () => {
  const { open, silentMs, look } = scene();
  silentMs.set(2, timeoutMs - 100);
  await look();
  open.delete(2);
  expect(await look()).toEqual(["keep 1"]);
  open.delete(1);
  expect(await look()).toEqual(["close 1"]);
  expect(await look()).toEqual([]);
});

test("a moving session is opened at its new home, and kept there for a grace period", async () => {
  const { open, moving, look } = scene();
  moving.set("eu-west", new Set([open.get(1)!]));
  open.clear();
  expect(await look()).toEqual(["open 1"]);
  moving.clear();
  for (let looks = 0; looks < 7; looks += 1) expect(await look()).toEqual(["keep 1"]);
  expect(await look()).toEqual([]);
});

test("a silent cluster does not hold up the keepalives to another", async () => {
  const { open, moving, look } = scene();
  moving.set("silent", new Set(open.values()));
  expect([await look(), await look()]).toEqual([["keep 1 2"], ["keep 1 2"]]);
});
