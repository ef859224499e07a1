import { errorCodeName, type IServerFrame } from "@meridian/wire";
import { expect, test } from "vitest";
import { Scene } from "../harness/index.ts";

test.each([0, 7])("a hello for session %i that knows no groups is refused", async (sessionId) => {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const leader = await (await scene.group(plan, {})).led();
  scene.join("client");
  const frames: IServerFrame[] = [];
  const stream = scene.network.openChannel("client", leader.place.node).session({
    onFrame: (frame) => frames.push(frame),
    onClose: () => undefined,
  });
  const create = { path: "/regions/us-west/a" };
  stream.send({
    hello: { sessionId, secret: new Uint8Array(16), create: true, timeoutMs: 60_000 },
    requests: [{ id: 1, sequence: 1, create }],
  });
  await scene.run(1_000);
  expect(frames.flatMap(({ welcome, responses }) => [welcome ?? [], responses].flat())).toEqual([]);
  const { code = 0, message } = frames.at(-1)?.farewell ?? {};
  expect([errorCodeName(code), message]).toEqual([
    "UNSUPPORTED",
    expect.stringContaining("upgrade"),
  ]);
  expect([leader.tree.session(sessionId), leader.tree.stat(create.path)]).toEqual([
    undefined,
    undefined,
  ]);
});
