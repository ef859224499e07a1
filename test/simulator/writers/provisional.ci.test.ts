import type { Done, SettledState } from "@meridian/client";
import { expect, test, vi } from "vitest";
import { Stage } from "./stage.ts";

vi.setConfig({ testTimeout: 120_000 });

async function stageWith(conflict: "lww" | "counter" | "map"): Promise<Stage> {
  const stage = new Stage(16, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  const { client } = stage.client("apac");
  const zone = { consistency: "strict", conflict, degraded: "provisional" } as const;
  await stage.done(client.zones.put("/late", zone));
  for (const other of stage.clients) await stage.done(other.client.exists("/"));
  // Give the nodes time to notify their clients of the new zones.
  await stage.scene.run(3_000);
  return stage;
}

/** Isolates apac once it has received all earlier writes, and waits until it notices. */
async function cutOff(stage: Stage): Promise<void> {
  await stage.scene.run(1_000);
  stage.cut("apac", true);
  await stage.scene.run(6_000);
}

/** Waits until a write is settled and all regions agree. */
async function settled(stage: Stage, written: Done): Promise<SettledState> {
  const state = await stage.done(written.settled);
  await stage.scene.run(1_000);
  return state;
}

/** Returns the journal entries, newest first. */
async function lossesIn(stage: Stage): Promise<readonly string[]> {
  const losses = await stage.done(stage.client("us-west").client.journal.list({ path: "/late" }));
  return losses.map(({ path, data }) => `${path} ${Buffer.from(data).toString()}`);
}

test("a region that is cut off takes writes, and they are committed when it is back", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  const before = await stage.done(client.create("/late/a", "0"));
  expect(before.receipt.provisional).toBe(false);
  expect(await stage.done(before.settled)).toBe("COMMITTED");
  await cutOff(stage);
  const first = await stage.done(client.set("/late/a", "1", { version: 0 }));
  const second = await stage.done(client.set("/late/a", "2"));
  const made = await stage.done(client.create("/late/b", "new"));
  expect([first, second, made].map(({ receipt }) => receipt.provisional)).toEqual([
    true,
    true,
    true,
  ]);
  const read = await stage.done(client.get("/late/a", { consistency: "regional" }));
  expect([read.text, read.stat.version, read.receipt.provisional]).toEqual([
    "2",
    second.stat.version,
    true,
  ]);
  const listed = await stage.done(client.receipts());
  expect(listed.map(({ path, state }) => `${path} ${state}`)).toEqual([
    "/late/b PENDING",
    "/late/a PENDING",
    "/late/a PENDING",
  ]);
  stage.cut("apac", false);
  expect(await settled(stage, first)).toBe("COMMITTED");
  expect(await settled(stage, made)).toBe("COMMITTED");
  const elsewhere = stage.client("us-west").client;
  expect((await stage.done(elsewhere.get("/late/a"))).text).toBe("2");
  // Its versions differ from the owner's, where another write may take the next version.
  const stale = client.set("/late/a", "3", { version: second.stat.version });
  expect(await stage.done(stale.catch((error: unknown) => error))).toMatchObject({
    code: "BAD_VERSION",
  });
  const after = await stage.done(client.get("/late/a", { consistency: "regional" }));
  expect([after.text, after.receipt.provisional]).toEqual(["2", false]);
});

test("a near cache does not hide the client's own provisional write", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  const open = async (path: string) => {
    await stage.done(client.create(path, "0"));
    return await stage.done(client.nearCache(path, { maxStalenessMs: 600_000 }));
  };
  const [cache, other] = [await open("/late/a"), await open("/late/b")];
  await stage.scene.run(5_000);
  await cutOff(stage);
  await stage.done(client.set("/late/a", "1"));
  expect(() => cache.get("/late/a")).toThrow(/STALE.*provisional/);
  expect((await stage.done(client.get("/late/a", { consistency: "eventual" }))).text).toBe("1");
  expect(other.get("/late/b")?.text).toBe("0");
  stage.cut("apac", false);
  await stage.scene.run(20_000);
  expect(cache.get("/late/a")?.text).toBe("1");
});

test("a later write elsewhere supersedes a provisional one, which the journal keeps", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  const other = stage.client("eu-west").client;
  await stage.done(client.create("/late/a", "0"));
  await stage.done(client.create("/late/b", "0"));
  await cutOff(stage);
  await stage.done(other.set("/late/b", "early"));
  await stage.scene.run(1_000);
  const [lost, won] = [
    await stage.done(client.set("/late/a", "lost")),
    await stage.done(client.set("/late/b", "late")),
  ];
  await stage.scene.run(1_000);
  await stage.done(other.set("/late/a", "kept"));
  stage.cut("apac", false);
  expect(await settled(stage, lost)).toBe("SUPERSEDED");
  expect(await settled(stage, won)).toBe("MERGED");
  expect((await stage.done(other.get("/late/a"))).text).toBe("kept");
  expect((await stage.done(other.get("/late/b"))).text).toBe("late");
  expect(await lossesIn(stage)).toEqual(["/late/a lost", "/late/b early"]);
});

test("of two cut-off regions the later write counts, whichever is back first", async () => {
  const stage = await stageWith("lww");
  const [{ client }, { client: other }] = [stage.client("apac"), stage.client("eu-west")];
  for (const name of ["a", "b"]) await stage.done(client.create(`/late/${name}`, "0"));
  await stage.scene.run(1_000);
  for (const region of ["apac", "eu-west"]) stage.cut(region, true);
  await stage.scene.run(6_000);
  await stage.done(other.set("/late/a", "early"));
  await stage.done(client.set("/late/b", "early"));
  await stage.scene.run(1_000);
  const won = await stage.done(client.set("/late/a", "late"));
  await stage.done(other.set("/late/b", "late"));
  for (const region of ["eu-west", "apac"]) {
    stage.cut(region, false);
    await stage.scene.run(8_000);
  }
  expect(await settled(stage, won)).toBe("MERGED");
  const { client: witness } = stage.client("us-west");
  for (const name of ["a", "b"]) {
    expect((await stage.done(witness.get(`/late/${name}`))).text).toBe("late");
  }
  expect((await lossesIn(stage)).toSorted()).toEqual(["/late/a early", "/late/b early"]);
});

test("the last of several writes of a region counts, where the first was merged", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  await stage.done(client.create("/late/a", "0"));
  await cutOff(stage);
  await stage.done(stage.client("eu-west").client.set("/late/a", "theirs"));
  await stage.scene.run(1_000);
  await stage.done(client.set("/late/a", "first"));
  const last = await stage.done(client.set("/late/a", "last"));
  stage.cut("apac", false);
  expect(await settled(stage, last)).toBe("MERGED");
  expect((await stage.done(client.get("/late/a"))).text).toBe("last");
  expect(await lossesIn(stage)).toEqual(["/late/a theirs"]);
});

test("a counter counts exactly what a region counted while it was cut off", async () => {
  const stage = await stageWith("counter");
  const { client } = stage.client("apac");
  const other = stage.client("eu-west").client;
  await stage.done(client.create("/late/n", "10"));
  await cutOff(stage);
  for (const value of ["11", "12", "13"]) {
    await stage.done(client.set("/late/n", value));
    await stage.done(other.set("/late/n", String(Number(value) + 10)));
  }
  stage.cut("apac", false);
  await stage.scene.until("all is settled", () => {
    return stage.group("apac").leader?.tree.provisional.pendingCount === 0;
  });
  expect((await stage.done(other.get("/late/n"))).text).toBe("26");
});

test("a multi is settled as a whole, and the journal keeps it if it was too late", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  const other = stage.client("eu-west").client;
  for (const name of ["a", "b"]) await stage.done(client.create(`/late/${name}`, "0"));
  await cutOff(stage);
  const both = await stage.done(
    client.multi([
      { kind: "create", path: "/late/new", data: "" },
      { kind: "create", path: "/late/new/child", data: "1" },
      { kind: "set", path: "/late/a", data: "1", version: 0 },
    ]),
  );
  expect(both.receipt.provisional).toBe(true);
  expect(both.parts.map(({ path }) => path)).toEqual(["/late/new", "/late/new/child", "/late/a"]);
  const refused = client.multi([
    { kind: "set", path: "/late/b", data: "undone" },
    { kind: "delete", path: "/late/missing" },
  ]);
  expect(await stage.done(refused.catch((error: unknown) => error))).toMatchObject({
    code: "NO_NODE",
    failedAt: 1,
  });
  const late = await stage.done(
    client.multi([
      { kind: "check", path: "/late/a" },
      { kind: "set", path: "/late/b", data: "late" },
    ]),
  );
  await stage.done(other.set("/late/b", "theirs"));
  stage.cut("apac", false);
  expect(await settled(stage, both)).toBe("COMMITTED");
  expect(await settled(stage, late)).toBe("SUPERSEDED");
  expect((await stage.done(other.get("/late/new/child"))).text).toBe("1");
  expect((await stage.done(other.get("/late/b"))).text).toBe("theirs");
  const losses = await stage.done(client.journal.list({ path: "/late" }));
  expect(losses.map(({ path, data }) => `${path} ${Buffer.from(data).toString()}`)).toEqual([
    "/late/b late",
  ]);
  const listed = await stage.done(client.receipts());
  expect(listed.map(({ kind, state }) => `${kind} ${state}`)).toEqual([
    "multi SUPERSEDED",
    "multi COMMITTED",
  ]);
});

test("what needs the owner is refused while a region is cut off", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  await cutOff(stage);
  for (const options of [{ ephemeral: true }, { sequential: true }]) {
    const refused = client.create("/late/x", "", options).catch((error: unknown) => error);
    expect(await stage.done(refused)).toMatchObject({ code: "UNSUPPORTED" });
  }
});

test("a write whose condition fails leaves the strict winner alone", async () => {
  const stage = await stageWith("lww");
  const [{ client }, { client: other }] = [stage.client("apac"), stage.client("eu-west")];
  for (const name of ["a", "b", "same"]) await stage.done(client.create(`/late/${name}`, "0"));
  await cutOff(stage);
  for (const name of ["a", "b"])
    await stage.done(other.set(`/late/${name}`, "won", { version: 0 }));
  await stage.done(other.set("/late/same", "1", { version: 0 }));
  await stage.done(other.create("/late/new", "won"));
  await stage.scene.run(1_000);
  const first = await stage.done(client.set("/late/a", "lost", { version: 0 }));
  const writes = [
    first,
    // The strict write left the owner at the version that this write expects.
    await stage.done(client.set("/late/a", "lost too", { version: first.stat.version })),
    await stage.done(client.delete("/late/b", { version: 0 })),
    await stage.done(client.set("/late/same", "1", { version: 0 })),
    await stage.done(client.create("/late/new", "lost")),
  ];
  stage.cut("apac", false);
  for (const write of writes) expect(await settled(stage, write)).toBe("SUPERSEDED");
  for (const name of ["a", "b", "new"]) {
    expect((await stage.done(other.get(`/late/${name}`))).text).toBe("won");
  }
  expect(await lossesIn(stage)).toHaveLength(5);
});

test("a thousand writes settle together, while others go on counting", async () => {
  const stage = await stageWith("counter");
  const [{ client }, other] = [stage.client("apac"), stage.client("eu-west")];
  await stage.done(client.create("/late/n", "0"));
  await cutOff(stage);
  for (let at = 1; at <= 500; at += 1) {
    await stage.done(
      Promise.all([client.set("/late/n", `${at}`), client.create(`/late/${at}`, "1")]),
    );
  }
  let [counted, isOver] = [0, false];
  const counting = (async () => {
    for (; !isOver; await other.runtime.pause(20)) {
      const { text, stat } = await other.client.get("/late/n");
      const written = other.client.set("/late/n", `${Number(text) + 1}`, { version: stat.version });
      counted += await written.then(
        () => 1,
        () => 0,
      );
    }
  })();
  const region = stage.group("apac");
  stage.cut("apac", false);
  stage.scene.link(region.names, stage.group("global").names, { delayMs: 110 });
  await stage.scene.until(
    "apac has the global tier",
    () => region.leader?.isCutOff("global") === false,
  );
  const fromMs = stage.scene.clock.nowMs();
  await stage.scene.until(
    "all is settled",
    () => region.leader?.tree.provisional.pendingCount === 0,
  );
  expect(stage.scene.clock.nowMs() - fromMs).toBeLessThan(10 * 220 * 2);
  isOver = true;
  await stage.done(counting);
  expect((await stage.done(other.client.get("/late/n"))).text).toBe(`${500 + counted}`);
  expect((await stage.done(other.client.children("/late"))).names).toHaveLength(501);
});

test("a list says that it lacks provisional writes, until they have settled", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  const list = async (path: string) => {
    const { names, receipt } = await stage.done(client.children(path, { consistency: "regional" }));
    return [names.includes("a"), receipt.provisional];
  };
  await cutOff(stage);
  const made = await stage.done(client.create("/late/a/b", "", { parents: true }));
  expect(await list("/late")).toEqual([false, true]);
  expect(await list("/global")).toEqual([false, false]);
  stage.cut("apac", false);
  await settled(stage, made);
  expect(await list("/late")).toEqual([true, false]);
});

test("a member that lags waits for the provisional write in a reader's token", async () => {
  const stage = new Stage(16, { globalVoters: 1, regionalVoters: 1, observers: 1 });
  await stage.start([{ prefix: "/late", consistency: "strict", degraded: "provisional" }]);
  const [voter = "", observer = ""] = stage.group("apac").names;
  const { client } = stage.client("apac");
  const { client: reader } = await stage.connect("apac", "reader");
  stage.scene.link(["reader-apac"], [voter], { cut: true });
  stage.scene.link(["client-apac"], [observer], { cut: true });
  await cutOff(stage);
  const read = () => reader.get("/late", { consistency: "regional", after: client.token });
  await stage.done(client.set("/late", "old"));
  await stage.done(read());
  stage.scene.link([voter], [observer], { cut: true });
  await stage.done(client.set("/late", "new"));
  const reading = read();
  await stage.scene.run(100);
  stage.scene.link([voter], [observer], { cut: false });
  expect(await stage.done(reading)).toMatchObject({
    text: "new",
    receipt: { servedBy: { node: observer } },
  });
});

test("a read that has waited for a provisional write blames no healthy cluster", async () => {
  const stage = await stageWith("lww");
  const { client } = stage.client("apac");
  await stage.done(client.set("/late", "old"));
  await cutOff(stage);
  await stage.done(client.set("/late", "new"));
  const { token } = client;
  stage.cut("apac", false);
  await stage.scene.run(10_000);
  const reader = stage.client("us-west");
  stage.scene.link([reader.name], stage.group("apac").names, { delayMs: 100 });
  const fates = new Set<string>();
  // Some deadline ends just after the reader has learned that the write is settled.
  for (let deadlineMs = 200; deadlineMs < 600; deadlineMs += 1) {
    const sibling = reader.client.sibling({ token });
    const read = sibling.get("/late", { consistency: "regional", deadlineMs });
    fates.add(
      await stage.done(
        read.then(
          ({ text }) => text,
          ({ code }) => code,
        ),
      ),
    );
    await stage.done(sibling.close());
  }
  expect(fates).toEqual(new Set(["STALE", "new"]));
});
