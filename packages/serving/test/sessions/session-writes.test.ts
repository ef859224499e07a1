import type { Encodable, IRequest, IResponse } from "@meridian/wire";
import { Command, ErrorCode, errorCodeName, Request } from "@meridian/wire";
import { expect, test } from "vitest";
import type { MeridianCall } from "../../src/pipeline/meridian-protocol.ts";
import { SessionOrder } from "../../src/sessions/session-order.ts";
import { SessionWrites, type WritingNode } from "../../src/sessions/session-writes.ts";

interface Offered {
  readonly sequence: number;
  readonly bytes: Uint8Array;
  done(outcome: unknown): void;
}

/** A stream's writes at a home whose zone `/z` can be sealed. Each top node is a zone. */
function scene({ isResumed = false } = {}) {
  const home = { isSealed: false, nowMs: 0 };
  const offered: Offered[] = [];
  const codes = new Map<number, string>();
  const hints: (string | undefined)[] = [];
  const sealed = { code: "MOVED", message: "moving", retryAfterMs: 50 };
  const node = {
    member: {
      tree: {
        refuseMisplaced: () => undefined,
        standInFor: () => undefined,
        ownership: (path: string) => ({ cluster: "a", zone: { prefix: path.slice(0, 2) } }),
      },
      submit: (write: Offered) => offered.push(write) > 0,
    },
    reads: { deadlineAtMs: () => 0 },
    writes: {
      gate: () => ({ concerns: () => false }),
      check: ({ path }: { path: string }) => {
        if (path.startsWith("/left")) return { code: "MOVED", message: "left", hint: "b" };
        return home.isSealed && path[1] === "z" ? sealed : undefined;
      },
      refuseGrowth: () => undefined,
      refuseRemembering: () => undefined,
      chargeOf: () => undefined,
      wallMs: () => home.nowMs,
      responseOf: ({ response }: { response: unknown }) => response,
    },
  } as unknown as WritingNode;
  const settle = ({ request }: MeridianCall, { error }: Encodable<IResponse>): void => {
    codes.set(request.sequence, error === undefined ? "" : errorCodeName(error.code ?? 0));
    hints.push(error?.hint);
  };
  const stream = { session: 7, attachment: 1, client: { address: "", identities: [] } };
  const writes = new SessionWrites(node, stream, new SessionOrder(), settle);
  if (!isResumed) writes.onOpened();
  const write = (sequence: number, path: string): void => {
    const request: IRequest = Request.decode(Request.encode({ sequence, set: { path } }));
    writes.write({ request, caller: { identities: [], region: "a" } } as unknown as MeridianCall);
  };
  /** The writes that the log would apply if it came to them now. */
  const applicable = (): readonly number[] => {
    const real = offered.filter(({ bytes }) => Command.decode(bytes).refuseGrowth === undefined);
    return real.map(({ sequence }) => sequence);
  };
  return { home, offered, codes, hints, writes, write, applicable };
}

test.each([false, true])(
  "a write does not overtake one that the seal has refused (resumed stream: %s)",
  (isResumed) => {
    const { home, writes, write, applicable } = scene({ isResumed });
    home.isSealed = true;
    write(1, "/z/a");
    home.isSealed = false;
    write(2, "/z/b");
    write(3, "/other");
    expect(applicable()).toEqual([3]);
    writes.acknowledge(1);
    write(4, "/z/a");
    expect(applicable()).toEqual([3, 4]);
  },
);

test("only the log answers a write that another node may have taken", () => {
  const { home, offered, codes, write } = scene({ isResumed: true });
  home.isSealed = true;
  write(1, "/z/a");
  home.isSealed = false;
  write(2, "/z/b");
  expect([codes.size, offered.length]).toEqual([0, 2]);
});

test("a write does not overtake one that met the seal in the log", () => {
  const { offered, codes, write } = scene();
  write(1, "/z/a");
  const error = { code: ErrorCode.MOVED };
  offered[0]?.done({ kind: "applied", applied: {}, response: { error } });
  write(2, "/z/b");
  expect([...codes.values()]).toEqual(["MOVED", "MOVED"]);
});

test("a refusal from the log names the zone's present owner", () => {
  const { offered, hints, write } = scene({ isResumed: true });
  write(1, "/left/a");
  offered[0]?.done({
    kind: "applied",
    applied: {},
    response: { error: { code: ErrorCode.MOVED, hint: "" } },
  });
  expect(hints).toEqual(["b"]);
});

test("a client that acknowledges nothing is not refused for ever", () => {
  const { home, write, applicable } = scene();
  home.isSealed = true;
  write(1, "/z/a");
  Object.assign(home, { isSealed: false, nowMs: 60_000 });
  write(2, "/z/a");
  expect(applicable()).toEqual([2]);
});
