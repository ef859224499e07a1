import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import { codeOf, type Part, Scene, SessionClient, textOf } from "@meridian/replica/harness";
import {
  ChangeFrame,
  Consistency,
  type IChangeFrame,
  OpenOutcome,
  WatchKind,
} from "@meridian/wire";
import { expect, test } from "vitest";

import { joinEdge } from "./support/edge.ts";

const plan = { cluster: "us-west", voters: 1 };
const secret = "s3cret";

/** A zone table in which one region owns everything, and /vault has the given edge policy. */
function tableWith(edge: string): string {
  const zone = { consistency: "regional", home: "us-west" };
  return JSON.stringify([
    { prefix: "/", ...zone },
    { prefix: "/vault", ...zone, edge },
  ]);
}

/** Starts a region with an edge, and records everything sent to the edge. */
async function start(seed: number, word: string, mirrorBytesMax?: number) {
  const scene = new Scene(seed, [plan]);
  const make = (options: GroupMemberOptions): Part => {
    const zones = Buffer.from(tableWith(word));
    const bootstrap = {
      kind: "bootstrap",
      cluster: "us-west",
      regions: ["us-west"],
      zones,
    } as const;
    const follow = scene.follow(options.place.node);
    const region = new RegionalMember({ ...options, bootstrap, follow });
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const west = await scene.group(plan, { make });
  const client = new SessionClient(scene, "client", 1, 60_000);
  const { node } = (await west.led()).place;
  await client.open(node);
  const write = async (path: string, text: string): Promise<void> => {
    const data = Buffer.from(text);
    const isNew = west.leader?.tree.get(path) === undefined;
    const pending = isNew
      ? client.write({ create: { path, data, parents: true } })
      : client.set(path, text);
    await scene.answered(pending);
    expect(codeOf(pending)).toBe("");
  };
  await write("/vault/keys/a", secret);
  await write("/open/b", "plain");
  const received: IChangeFrame[] = [];
  const follow = scene.follow("edge");
  const edge = joinEdge(scene, "edge", {
    mirrorBytesMax,
    follow: (address) => (handler) => {
      const onFrame = (frame: IChangeFrame, bytes?: number): void => {
        received.push(frame);
        handler.onFrame(frame, bytes);
      };
      return follow(address)({ ...handler, onFrame, onClose: (error) => handler.onClose(error) });
    },
  });
  scene.network.serve("edge", edge.services());
  await scene.until("the edge serves", () => edge.ready);
  const reader = new SessionClient(scene, "reader", 0);
  const read = async (path: string): Promise<string> => {
    // The edge disconnects its clients when it drops a zone or switches to another copy.
    if (!reader.isOpen) await reader.open("edge");
    const got = reader.get(path, Consistency.EVENTUAL);
    await scene.answered(got);
    return codeOf(got) || textOf(got);
  };
  const told = (): string => {
    return received.map((frame) => Buffer.from(ChangeFrame.encode(frame)).toString()).join("\n");
  };
  const setPolicy = (next: string): Promise<void> => write("/meridian/zones", tableWith(next));
  return { scene, west, client, edge, reader, read, write, told, setPolicy };
}

test("an edge is never sent a zone with none, and sends its readers to the region", async () => {
  const { scene, edge, reader, read, write, told } = await start(1, "none");
  await write("/vault/keys/a", `${secret} 2`);
  await write("/open/b", "plain 2");
  await scene.run(1_000);
  expect([await read("/vault/keys/a"), await read("/open/b")]).toEqual(["MOVED", "plain 2"]);
  expect(told()).toContain("plain 2");
  expect(told()).not.toContain(secret);
  expect(told()).not.toContain("/vault/keys");
  expect(edge.tree.get("/vault")).toBeUndefined();
  expect(edge.status().digest).toBe("");
  const get = reader.get("/vault/keys/a", Consistency.EVENTUAL);
  await scene.answered(get);
  expect(get.response?.error?.hint).toBe("us-west");
});

test("an edge sends watchers and followers of such a zone, or of one above it, on", async () => {
  const { scene, reader, read } = await start(2, "none");
  await read("/open/b");
  const codes: string[] = [];
  for (const path of ["/vault/keys", "/", "/open"]) {
    const watch = reader.ask({ watch: { path, kind: WatchKind.PERSISTENT_RECURSIVE } });
    await scene.answered(watch);
    codes.push(codeOf(watch));
  }
  expect(codes).toEqual(["MOVED", "MOVED", ""]);
  const outcomes: (number | undefined)[] = [];
  for (const prefixes of [[], ["/vault/keys"], ["/open"]]) {
    const stream = scene.network.openChannel("reader", "edge").follow({
      onFrame: ({ opened }) => {
        if (opened) outcomes.push(opened.outcome);
      },
      onClose: () => undefined,
    });
    stream.send({ open: { consumer: "reader", region: "us-west", prefixes }, creditBytes: 1_000 });
    await scene.run(100);
    stream.close();
  }
  const { MOVED, COMPACTED } = OpenOutcome;
  expect(outcomes).toEqual([MOVED, MOVED, COMPACTED]);
});

test("a live zone leaves the edges when it becomes none, and comes back as mirror", async () => {
  const { scene, edge, reader, read, setPolicy, write } = await start(3, "mirror");
  expect(await read("/vault/keys/a")).toBe(secret);
  const watch = reader.ask({
    watch: { path: "/vault/keys", kind: WatchKind.PERSISTENT_RECURSIVE },
  });
  await scene.answered(watch);
  await setPolicy("none");
  await scene.run(1_000);
  expect(edge.tree.get("/vault/keys/a")).toBeUndefined();
  // The stream is closed so that the watcher can resume in the region.
  expect(reader.isOpen).toBe(false);
  expect(await read("/vault/keys/a")).toBe("MOVED");
  await write("/vault/keys/a", `${secret} 2`);
  await setPolicy("mirror");
  await scene.run(3_000);
  expect(await read("/vault/keys/a")).toBe(`${secret} 2`);
});

test("an edge copies the parts of a zone on demand that are read, and keeps them up", async () => {
  const { scene, edge, read, write, told } = await start(4, "on-demand");
  await write("/vault/other/c", "unread");
  expect([await read("/vault/keys/a"), await read("/open/b")]).toEqual(["MOVED", "plain"]);
  await scene.run(10_000);
  expect(await read("/vault/keys/a")).toBe(secret);
  await write("/vault/keys/a", `${secret} 2`);
  await scene.run(1_000);
  expect(await read("/vault/keys/a")).toBe(`${secret} 2`);
  expect(told()).not.toContain("unread");
  expect(edge.status().parts).toEqual(["/vault/keys"]);
  expect(await read("/vault")).toBe("MOVED");
});

test("an edge drops what it has of a zone that becomes on demand, until it is read", async () => {
  const { scene, edge, read, setPolicy } = await start(5, "mirror");
  expect(await read("/vault/keys/a")).toBe(secret);
  await setPolicy("on-demand");
  await scene.run(3_000);
  expect(edge.tree.get("/vault/keys/a")).toBeUndefined();
  expect(await read("/vault/keys/a")).toBe("MOVED");
  await scene.run(10_000);
  expect(await read("/vault/keys/a")).toBe(secret);
});

test("an edge with little room never learns of a zone with none either", async () => {
  const { scene, read, told } = await start(6, "none", 1_000_000);
  for (let round = 0; round < 5; round += 1) {
    await read("/vault/keys/a");
    await read("/open/b");
  }
  await scene.run(90_000);
  expect([await read("/vault/keys/a"), await read("/open/b")]).toEqual(["MOVED", "plain"]);
  expect(told()).not.toContain("/vault/keys");
});
