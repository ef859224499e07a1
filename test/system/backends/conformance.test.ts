/** Tests what a region requires of each backend system, against every installed release. */
import type { BackendChange, BackendPut } from "@meridian/backends";
import { capabilitiesOf, systemAt } from "@meridian/connectors";
import { afterAll, expect, test, type TestContext } from "vitest";

import { until } from "../support/condition.ts";
import type { KeyClient } from "./key-clients.ts";
import { allSystems, RealSystem, root, type SystemKind } from "./real-systems.ts";
import { claimed, note, put as putAt } from "./sources.ts";

const put = (key: string, text: string | Buffer, more: Partial<BackendPut> = {}) => {
  return putAt(root + key, text, more);
};
const pathsOf = (changes: readonly BackendChange[] = []): readonly string[] => {
  return changes.flatMap(({ nodes }) => nodes.map(({ path }) => path.slice(root.length)));
};

/** The cases run in order, on one server of each kind. */
const running = new Map<SystemKind, { readonly real: RealSystem; readonly native: KeyClient }>();
afterAll(async () => {
  for (const { real } of running.values()) await real[Symbol.asyncDispose]();
});

async function open(kind: SystemKind, context: TestContext) {
  context.skip(!kind.isThere, `needs it: ${kind.remedy}`);
  const real = running.get(kind)?.real ?? (await RealSystem.start(kind));
  const native = running.get(kind)?.native ?? real.client();
  running.set(kind, { real, native });
  await native.write("/app/a", "0");
  return { system: systemAt(real.address, root, () => Promise.resolve({})), native };
}

test.for(allSystems)(
  "$name: a later claim shuts the earlier connection out",
  async (kind, context) => {
    const { system, native } = await open(kind, context);
    using first = await claimed(system);
    const { revision } = (await first.commit({ writes: [put("/app/ü", "1")] }, note)) ?? {};
    using reader = await claimed(system, false);
    expect(await reader.readNote()).toMatchObject({ note, revision });
    using second = await claimed(system);
    expect(second.nodes.find(({ path }) => path.endsWith("/ü"))).toMatchObject({ revision });
    await expect(first.commit({ writes: [put("/app/ü", "2")] }, note)).rejects.toThrow(
      /another process is writing|closed the connection|ECONNRESET/,
    );
    expect(await native.read("/app/ü")).toMatchObject({ text: "1" });
  },
);

test.for(allSystems)(
  "$name: a transaction fails if a node that it writes or reads has changed",
  async (kind, context) => {
    const { system, native } = await open(kind, context);
    using link = await claimed(system);
    const transactions = [
      { writes: [put("/app/a", "own")] },
      { writes: [put("/app/b", "own")], unchanged: [`${root}/app/a`] },
      { writes: [{ kind: "delete", path: `${root}/app/a` } as const] },
    ];
    for (const [place, transaction] of transactions.entries()) {
      await native.write("/app/a", `native ${place}`);
      expect(await link.commit(transaction, note)).toBeUndefined();
      expect(pathsOf(await link.sync(note))).toEqual(["/app/a"]);
    }
    await native.write("/app/new", "native");
    const unchanged = [`${root}/app/new`];
    expect(await link.commit({ writes: [put("/app/b", "own")], unchanged }, note)).toBeUndefined();
    expect(await link.commit({ writes: [put("/app/new", "own")] }, note)).toBeUndefined();
    expect(await native.read("/app/b")).toBeUndefined();
    await native.write("/app/a", "native");
    const blind = put("/app/a", "own", { isBlind: true });
    expect(await link.commit({ writes: [blind] }, note)).toBeDefined();
    expect(await native.read("/app/a")).toMatchObject({ text: "own" });
  },
);

test.for(allSystems)("$name: a write of the same value is no conflict", async (kind, context) => {
  const { system } = await open(kind, context);
  using link = await claimed(system);
  for (const isBlind of [true, false, false]) {
    expect(await link.commit({ writes: [put("/app/a", "0", { isBlind })] }, note)).toBeDefined();
  }
});

test.for(allSystems)(
  "$name: changes of others come before the commit that follows them, and own ones never",
  async (kind, context) => {
    const { system, native } = await open(kind, context);
    using link = await claimed(system);
    for (let round = 0; round < 20; round += 1) {
      await native.write(`/app/theirs-${round}`, "1");
      // Write outside the prefix, for systems that have one.
      if (round % 2 === 0 && !system.isTree) await native.write("/other", `${round}`);
      const writes = round % 4 < 2 ? [put(`/app/ours-${round}`, "1")] : [];
      const { before } = (await link.commit({ writes }, note)) ?? {};
      expect(pathsOf(before)).toEqual([`/app/theirs-${round}`]);
    }
    expect(pathsOf(await link.sync(note))).toEqual([]);
  },
);

test.for(allSystems)(
  "$name: owners are told apart, and the leader's nodes outlive its connection",
  async (kind, context) => {
    const { system, native } = await open(kind, context);
    await native.own("/app/theirs", "1");
    using first = await claimed(system);
    const writes = [
      put("/app/ours", "1", { owner: { timeoutMs: 10_000 } }),
      put("/app/theirs", "2", { owner: "native" }),
      put("/app/never", "2", { owner: "native" }),
    ];
    expect(await first.commit({ writes }, note)).toBeDefined();
    await first.renew();
    first.close();
    using second = await claimed(system);
    const owners = second.nodes.filter(({ owner }) => owner !== undefined);
    expect(Object.fromEntries(owners.map(({ path, owner }) => [path, owner]))).toEqual({
      [`${root}/app/ours`]: "meridian",
      [`${root}/app/theirs`]: {
        id: expect.any(String),
        timeoutMs: expect.any(Number),
        ...(kind.scheme === "consul" && { keepsNodes: false }),
      },
    });
    expect(await native.read("/app/theirs")).toMatchObject({ text: "2", isOwned: true });
    expect(await native.read("/app/never")).toBeUndefined();
    expect(await native.own("/app/ours", "2")).toBe(false);
    await second.commit({ writes: [put("/app/ours", "3")] }, note);
    expect(await native.read("/app/ours")).toMatchObject({ text: "3", isOwned: false });
  },
);

test.for(allSystems)(
  "$name: the sizes are those that `backends check` prints",
  async (kind, context) => {
    const { system } = await open(kind, context);
    using link = await claimed(system);
    const refused = Array.from({ length: 200 }, (_, place) => `${place}`.padStart(11, "x"));
    const full = { ...note, refused, pending: ["x".repeat(300)] };
    const longest = put("/app/long", Buffer.alloc(system.dataBytesMax, 1));
    expect(await link.commit({ writes: [longest] }, full)).toBeDefined();
    const wide = (count: number) =>
      Array.from({ length: count }, (_, at) => put(`/app/w${at}`, "1"));
    expect(await link.commit({ writes: wide(system.nodesMax) }, note)).toBeDefined();
    const wider = system.isTree ? [longest, { ...longest, path: `${root}/app/b` }] : wide(200);
    await expect(link.commit({ writes: wider }, note)).rejects.toMatchObject({ code: "TOO_LARGE" });
    await link.commit({ writes: [{ kind: "delete", path: longest.path }] }, note);
    expect(capabilitiesOf(system)["one value"]).toContain(`${system.dataBytesMax} bytes`);
  },
);

test.for(allSystems)(
  "$name: it shows each native write, or the latest state, as `backends check` prints",
  async (kind, context) => {
    const { system, native } = await open(kind, context);
    using link = await claimed(system);
    for (const text of ["1", "2", "3"]) await native.write("/app/a", text);
    await until("the listener hears of it", 5_000, () => link.heard.count > 0 || undefined);
    const seen = (await link.sync(note)).flatMap(({ nodes }) =>
      nodes.map(({ data }) => Buffer.from(data).toString()),
    );
    const isEach = capabilitiesOf(system)["native writes"] === "every write is observed";
    expect(seen).toEqual(isEach ? ["1", "2", "3"] : ["3"]);
  },
);
