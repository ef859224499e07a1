import { expect, test } from "vitest";
import { admitAll } from "../../src/flow.ts";
import { Ledger } from "../../src/ledger/ledger.ts";
import {
  ConnectionAccount,
  type PortRules,
  type Seat,
} from "../../src/ports/connection-account.ts";
import { VirtualClock } from "../virtual-clock.ts";

const door: PortRules = { clientsMax: Infinity, takesGuests: false };
const grpc: PortRules = { clientsMax: Infinity, takesGuests: true };

interface Caller {
  seat?: Seat | undefined;
}

/** A process with 60 files of its own. With a limit of 1024, it has room for 772 clients. */
function scene(limit = 1024) {
  const clock = new VirtualClock();
  const open = new Set<Caller>();
  const system = { limit, own: 60 };
  const used = (): number => system.own + open.size;
  const account = new ConnectionAccount(
    { max: () => system.limit, open: () => (used() < system.limit ? used() : undefined) },
    clock,
  );
  const ledger = new Ledger({ nowMs: () => clock.nowMs(), defer: (run) => clock.after(0, run) });
  ledger.provide("connections", () => account.clientsMax);
  const call = (port: PortRules, store?: string): Caller => {
    const caller: Caller = {};
    const flow: Parameters<typeof account.admit>[1] =
      store === undefined
        ? admitAll.flow({ address: "", identities: [] })
        : { hold: (...given) => ledger.hold(() => ({ store, caller: "host" }), ...given) };
    caller.seat = account.admit(port, flow, () => open.delete(caller));
    if (caller.seat !== undefined) open.add(caller);
    return caller;
  };
  const hangUp = (caller: Caller): void => {
    if (open.delete(caller)) caller.seat?.leave();
  };
  const crowd = (port: PortRules, count: number, store?: string) =>
    Array.from({ length: count }, () => call(port, store));
  return { clock, ledger, open, system, account, used, call, hangUp, crowd };
}

test("the callers of all ports together leave the spare descriptors free", () => {
  const { account, crowd, used } = scene();
  crowd(door, 500);
  crowd({ ...door }, 500);
  crowd(grpc, 500);
  expect(used()).toBe(1024 - 128);
  expect(account.look()).toEqual({ clients: 772, clientsMax: 772, refused: 664, room: "full" });
});

test("in a crowd of silent callers, a member and an operator stay, and a client does not", () => {
  const { clock, open, call, crowd } = scene();
  crowd(grpc, 2_000);
  const [member, operator, client] = [call(grpc), call(grpc), call(grpc)];
  member.seat?.asMember();
  operator.seat?.asOperator();
  expect(client.seat?.asClient()).toBe(false);
  clock.advance(30_000);
  expect(open.has(operator)).toBe(true);
  crowd(grpc, 2_000);
  clock.advance(600_000);
  expect([open.has(member), open.has(operator)]).toEqual([true, false]);
});

test("a guest becomes a client if another has left meanwhile", () => {
  const { account, call, crowd, hangUp } = scene();
  const [first = {}] = crowd(door, 772);
  const guest = call(grpc);
  hangUp(first);
  expect(guest.seat?.asClient()).toBe(true);
  expect(account.look()).toMatchObject({ clients: 772, refused: 0 });
});

test("under a lowered limit, the newest clients go, and members and the oldest stay", () => {
  const { clock, account, open, system, call, crowd, used } = scene(65_536);
  const clients = crowd(door, 500);
  const member = call(grpc);
  member.seat?.asMember();
  system.limit = 256;
  account.look();
  clock.advance(1_000);
  account.look();
  expect(used()).toBe(256 - 64 - 32);
  expect([...open]).toEqual([...clients.slice(0, 99), member]);
});

test("clients make room when the process's own files grow", () => {
  const { clock, account, system, crowd, used } = scene();
  crowd(door, 1_000);
  system.own += 100;
  clock.advance(1_000);
  expect(account.look().clients).toBe(672);
  expect(used()).toBe(1024 - 128 - 64);
});

test("members that come and go use up no room", () => {
  const { account, call, hangUp } = scene(8_192);
  for (let count = 0; count < 10_000; count += 1) {
    const member = call(grpc);
    member.seat?.asMember();
    hangUp(member);
  }
  expect(account.look().clientsMax).toBeGreaterThan(7_000);
});

test("the room is low before it is full, and ample ten seconds after the last refusal", () => {
  const { clock, account, crowd, hangUp } = scene();
  const callers = crowd(door, 700);
  expect(account.look().room).toBe("low");
  for (const caller of [...callers, ...crowd(door, 100)]) hangUp(caller);
  expect(account.look().room).toBe("full");
  clock.advance(10_000);
  expect(account.look().room).toBe("ample");
});

test("a store that leaks connections yields its newest to a neighbour", () => {
  const { clock, ledger, account, open, call, crowd, hangUp } = scene();
  const leaked = crowd(door, 10_000, "leaky").filter(({ seat }) => seat !== undefined);
  expect(leaked).toHaveLength(675);
  expect(account.look().room).toBe("full");
  for (let count = 0; count < 200; count += 1) {
    expect(call(door, "quiet").seat).toBeDefined();
    clock.advance(1);
  }
  const kept = leaked.filter((caller) => open.has(caller));
  expect(kept).toEqual(leaked.slice(0, 543));
  for (const caller of open) hangUp(caller);
  expect(ledger.sizeOf("connections")).toBe(0);
});

test("a member's connection is charged to no store, even from the host of a leak", () => {
  const { clock, ledger, open, call, crowd } = scene();
  crowd(grpc, 10_000, "");
  const member = call(grpc, "");
  member.seat?.asMember();
  clock.advance(600_000);
  expect(open.has(member)).toBe(true);
  expect(ledger.sizeOf("connections")).toBe(open.size - 1);
});
