import { once } from "node:events";
import { connect } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { openDoors } from "../support/live-door.ts";

// After a GOAWAY without an error, grpc-js can report the open calls as Internal, which no client
// retries. A dropped connection is always Unavailable.
test("a door that closes with open calls drops the connection", async () => {
  const live = await openDoors();
  onTestFinished(() => live.close());
  const door = live.doors[0]!;
  const session = connect(`http://${door.address}`).on("error", () => undefined);
  const heard: string[] = [];
  session.on("goaway", () => heard.push("goaway"));
  const head = { ":method": "POST", "content-type": "application/grpc" };
  const watch = session.request({ ...head, ":path": "/etcdserverpb.Watch/Watch" });
  await once(watch.on("error", () => undefined).resume(), "response");
  const closed = new Promise((resolve) => session.once("close", resolve));
  await Promise.all([door.close(), closed]);
  expect(heard).toEqual([]);
});
