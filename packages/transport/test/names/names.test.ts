import { afterEach, expect, test, vi } from "vitest";
import { openChannel, serve } from "../../src/index.ts";
import { machineNames } from "../../src/names/machine-names.ts";
import { type LookUp, NameBook } from "../../src/names/name-book.ts";
import { echo } from "../networks.ts";

const silent: LookUp = () => new Promise(() => undefined);
const failing: LookUp = () => Promise.reject(Object.assign(new Error(), { code: "ENOTFOUND" }));
const answering = (address: string) => () => Promise.resolve([address]);

/** A book whose sources the test replaces. Each call finds the last answer outdated. */
function book(system: LookUp, direct: LookUp = failing) {
  const state = { system, direct, asked: 0, nowMs: 0 };
  const names = new NameBook({
    system: (host) => ((state.asked += 1), state.system(host)),
    direct: (host) => state.direct(host),
    nowMs: () => (state.nowMs += 1_000),
    pause: () => new Promise((resolve) => setImmediate(resolve)),
  });
  return { state, names };
}

afterEach(() => void vi.restoreAllMocks());

test.each([
  [silent, "DNS does not answer"],
  [failing, "the host name does not resolve"],
])("a name keeps its last address while DNS fails: %#", async (system, trouble) => {
  const { state, names } = book(answering("10.0.0.1"));
  expect(await names.resolve("a.test")).toEqual({ addresses: ["10.0.0.1"], trouble: "" });
  Object.assign(state, { system, direct: system });
  expect(await names.resolve("a.test")).toEqual({ addresses: ["10.0.0.1"], trouble });
});

test("a name that hangs takes one lookup, and is then asked of the servers", async () => {
  const { state, names } = book(silent);
  for (const address of ["10.0.0.1", "10.0.0.2"]) {
    state.direct = answering(address);
    expect(await names.resolve("a.test")).toEqual({ addresses: [address], trouble: "" });
  }
  expect(state.asked).toBe(1);
});

test("a new name waits for a slow answer that only the system has", async () => {
  const { names } = book(() => new Promise((resolve) => setTimeout(resolve, 20, ["10.0.0.1"])));
  expect(await names.resolve("short")).toEqual({ addresses: ["10.0.0.1"], trouble: "" });
});

test("only the first dial waits for a silent DNS", async () => {
  const { state, names } = book(answering("10.0.0.1"), silent);
  await names.resolve("a.test");
  state.system = silent;
  await names.resolve("a.test");
  const late = new Promise((resolve) => setImmediate(resolve, "late"));
  const resolution = await Promise.race([names.resolve("a.test"), late]);
  expect(resolution).toEqual({ addresses: ["10.0.0.1"], trouble: "DNS does not answer" });
});

test("calls and streams that run out of time while DNS is silent name it", async () => {
  vi.spyOn(machineNames, "resolve").mockReturnValue(new Promise(() => undefined));
  vi.spyOn(machineNames, "troubleWith").mockReturnValue("DNS does not answer");
  const channel = openChannel("a.test:1", { connectMs: 100 });
  try {
    for (const deadlineMs of [1, 60_000]) {
      await expect(channel.status({ deadlineMs })).rejects.toThrow("DNS does not answer");
    }
    const end = await new Promise((onClose) => channel.session({ onFrame() {}, onClose }));
    expect(end).toMatchObject({ description: "no connection: DNS does not answer" });
  } finally {
    channel.close();
  }
});

test("a name whose address refuses connections does not starve the event loop", async () => {
  const gone = await serve({ listen: "127.0.0.1:0", coordination: echo });
  await gone.close();
  const asked = { inAll: 0, inTurn: 0, inTurnMax: 0 };
  vi.spyOn(machineNames, "resolve").mockImplementation(() => {
    asked.inAll += 1;
    asked.inTurnMax = Math.max(asked.inTurnMax, (asked.inTurn += 1));
    setImmediate(() => (asked.inTurn = 0));
    // An endless loop would also keep the test from failing.
    if (asked.inTurn > 100) return new Promise(() => undefined);
    return Promise.resolve({ addresses: ["127.0.0.1"], trouble: "" });
  });
  const channel = openChannel(`a.test:${gone.port}`);
  try {
    await expect(channel.status()).rejects.toThrow("connection refused");
    await expect.poll(() => asked.inAll, { timeout: 20_000 }).toBeGreaterThan(4);
    expect(asked.inTurnMax).toBe(1);
  } finally {
    channel.close();
  }
}, 60_000);

test("a channel leaves the node that a stale answer led it to", async () => {
  const start = (listen: string, node: string) => {
    const coordination = { ...echo, execute: () => ({ response: {}, servedBy: { node } }) };
    return serve({ listen, coordination, limits: { graceMs: 20 } });
  };
  const wrong = await start("127.0.0.1:0", "wrong");
  const right = await start(`127.0.0.2:${wrong.port}`, "right");
  const resolve = vi.spyOn(machineNames, "resolve");
  const channel = openChannel(`a.test:${wrong.port}`);
  const reached = async () => (await channel.execute({ create: { path: "/a" } })).servedBy?.node;
  try {
    resolve.mockResolvedValue({ addresses: [], trouble: "DNS does not answer" });
    await expect(reached()).rejects.toThrow(/no connection to a.test:\d+: DNS does not answer/);
    resolve.mockResolvedValue({ addresses: ["127.0.0.1"], trouble: "" });
    await expect.poll(reached, { timeout: 20_000 }).toBe("wrong");
    resolve.mockResolvedValue({ addresses: ["127.0.0.2"], trouble: "" });
    await expect.poll(reached, { timeout: 20_000 }).toBe("right");
  } finally {
    channel.close();
    await Promise.all([wrong.close(), right.close()]);
  }
}, 60_000);
