import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";
import { codeOf, Scene, SessionClient, textOf } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const path = "/regions/us-west/value";
const { EVENTUAL, STRICT } = Consistency;

async function started(bytes: number) {
  const scene = new Scene(1, [plan]);
  const leader = await (await scene.group(plan)).led();
  const { node } = leader.place;
  const [client, other] = [1, 2].map((id) => new SessionClient(scene, `client ${id}`, id, 60_000));
  await client!.open(node);
  await other!.open(node);
  await scene.answered(client!.create(path, "x".repeat(bytes)));
  scene.link([client!.address], [node], { bytesPerSecond: 10_000_000 });
  return { scene, leader, client: client!, other: other! };
}

test.each([
  { count: 30, bytes: 1_000_000, consistency: STRICT },
  { count: 3_000, bytes: 10_000, consistency: STRICT },
  { count: 30, bytes: 1_048_576, consistency: EVENTUAL },
])("$count reads of $bytes bytes at once all get their answers", async (burst) => {
  const { scene, client } = await started(burst.bytes);
  const reads = Array.from({ length: burst.count }, () => client.get(path, burst.consistency));
  await scene.answered(...reads);
  expect(new Set(reads.map((read) => textOf(read).length))).toEqual(new Set([burst.bytes]));
});

test("large reads that wait for the same position all get their answers", async () => {
  const { scene, leader, client, other } = await started(1_000_000);
  const { incarnation, tree } = leader;
  const after = [{ cluster: plan.cluster, incarnation, index: tree.appliedIndex + 1 }];
  const read = { get: { path }, consistency: EVENTUAL, after };
  const reads = Array.from({ length: 30 }, () => client.ask(read));
  await scene.answered(other.create(`${path}/next`), ...reads);
  expect(new Set(reads.map(codeOf))).toEqual(new Set([""]));
});

test("a burst of writes keeps its order beside an interactive client", async () => {
  const { scene, client, other } = await started(1);
  await scene.answered(other.get(path, EVENTUAL));
  const writes = Array.from({ length: 2_000 }, (_, version) =>
    client.write({ set: { path, data: Buffer.from(String(version)), version } }),
  );
  const read = client.get(path, EVENTUAL);
  await scene.answered(...writes, read);
  expect(new Set(writes.map(codeOf))).toEqual(new Set([""]));
  expect(textOf(read)).toBe("1999");
});

test("a write sent twice on one stream gets two answers, and holds up no read", async () => {
  const { scene, client } = await started(1);
  const twice = { set: { path, data: Buffer.from("new"), version: 0 } };
  const first = client.write(twice);
  client.numbersFrom(first.sequence - 1);
  const answers = [first, client.write(twice), client.get(path, EVENTUAL)];
  await scene.answered(...answers);
  expect(answers.map(codeOf)).toEqual(["UNKNOWN", "", ""]);
  expect(textOf(answers[2]!)).toBe("new");
});
