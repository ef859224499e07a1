import net from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";

const connect = (address: string) => net.connect(Number(address.split(":")[1]), "127.0.0.1");

// ZooKeeper's own FourLetterWordMain, `zkServer.sh status` and `nc -N` all do this.
test.each(["stat", "srvr\n", "mntr"])("%j is answered after a half-close", async (word) => {
  const live = await openZookeeperDoors(1, undefined, { beforeStatus: () => pause(50) });
  onTestFinished(() => live.close());
  expect(await text(connect(live.addresses).end(word))).toContain("leader");
});

test("a word runs once, whatever follows it", async () => {
  let asked = 0;
  const beforeStatus = () => ((asked += 1), socket.write("\n"), pause(50));
  const live = await openZookeeperDoors(1, undefined, { beforeStatus });
  onTestFinished(() => live.close());
  const socket = connect(live.addresses);
  socket.write("srvr");
  expect(await text(socket)).toContain("leader");
  expect(asked).toBe(1);
});

test.each(["", "st", "nope"])("a half-close after %j ends the connection", async (sent) => {
  const live = await openZookeeperDoors();
  onTestFinished(() => live.close());
  expect(await text(connect(live.addresses).end(sent))).toBe("");
});

test("a word that fails is logged, and ends only its connection", async () => {
  const live = await openZookeeperDoors(1, undefined, {
    beforeStatus: () => Promise.reject(new Error("no status")),
  });
  expect(await text(connect(live.addresses).end("srvr"))).toBe("");
  await expect(live.close()).rejects.toThrow("no status");
});
