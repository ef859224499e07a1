import { Consistency, MeridianError, WatchKind } from "@meridian/wire";
import { expect, test } from "vitest";
import { home, opened, startedNode } from "../support/own-node-scene.ts";

const text = (value: string): Buffer => Buffer.from(value);

const hello = {
  knowsGroups: true,
  sessionId: 7,
  secret: Buffer.alloc(16, 1),
  timeoutMs: 10_000,
  create: true,
};

test("a door writes, reads and watches in a session of its own node", async () => {
  const { scene, node } = await startedNode();
  const { stream, frames, responses } = opened(node);
  stream.send({ hello });
  stream.send({
    requests: [
      { id: 1, sequence: 1, create: { path: `${home}/a`, data: text("1") } },
      { id: 2, watch: { path: `${home}/a`, kind: WatchKind.DATA } },
      { id: 3, get: { path: `${home}/a` }, consistency: Consistency.REGIONAL },
      { id: 4, sequence: 2, set: { path: `${home}/a`, data: text("2"), version: 0 } },
    ],
  });
  await scene.until("all is answered", () => responses().length === 4);
  expect(frames[0]?.welcome?.sessionId).toBe(7);
  const read = responses().find(({ id }) => id === 3);
  expect(Buffer.from(read?.node?.data ?? []).toString()).toBe("1");
  const told = frames.flatMap(({ events }) => events).flatMap(({ events }) => events);
  expect(told.map(({ path }) => path)).toEqual([`${home}/a`]);
});

test("a door learns why its stream ends, once, after all answers", async () => {
  const { scene, node } = await startedNode();
  const { stream, frames, ends } = opened(node);
  stream.send({ hello });
  await scene.until("it is welcome", () => frames.length > 0);
  stream.send({ goodbye: true });
  await scene.until("it is over", () => ends.length > 0);
  expect(frames.at(-1)?.farewell?.message).toBe("session 7 has ended");
  stream.close();
  stream.send({ requests: [{ id: 1, ping: {} }] });
  await scene.run(100);
  expect(ends).toEqual([undefined]);
});

test("a door does single operations without a session, and is refused as others are", async () => {
  const { scene, node } = await startedNode();
  const create = { path: `${home}/b`, data: text("b") };
  await scene.clock.settled(node.execute({ create }));
  const read = await scene.clock.settled(node.execute({ get: { path: `${home}/b` } }));
  expect(Buffer.from(read.response?.node?.data ?? []).toString()).toBe("b");
  const refused = await scene.clock.settled(
    node.execute({ create }).catch((error: unknown) => error),
  );
  expect(refused).toBeInstanceOf(MeridianError);
  expect(refused).toHaveProperty("code", "NODE_EXISTS");
});

test("a client that has taken everything is not given up before the next part", async () => {
  const { scene, node } = await startedNode();
  const visitor = { address: "127.0.0.1:1", bufferedBytes: 0 };
  const { stream, ends, responses } = opened(node, [], visitor);
  stream.send({ hello });
  stream.send({ requests: [{ id: 1, ping: {} }] });
  await scene.until("it is open", () => responses().length === 1);
  visitor.bufferedBytes = 2 ** 20;
  stream.send({ requests: [{ id: 2, ping: {} }] });
  await scene.run(10);
  visitor.bufferedBytes = 0;
  await scene.run(1_000);
  expect(ends).toEqual([]);
  stream.drained?.();
  await scene.until("the rest has come", () => responses().length === 2);
});
