import { expect, test } from "vitest";

import { QuorumLog, recordBytes } from "../src/floor/quorum-log.ts";

const record = Buffer.alloc(recordBytes);

function sink() {
  const sizes: number[] = [];
  return { sizes, write: (bytes: Buffer) => sizes.push(bytes.length) };
}

/** A log whose disk finishes a write only when the test says so. */
function logOf(followers: readonly ReturnType<typeof sink>[]) {
  const writes: { size: number; done: () => void }[] = [];
  const log = new QuorumLog(followers, (bytes, done) => {
    writes.push({ size: bytes.length, done });
  });
  return { log, writes };
}

test("the floor acknowledges a write only when two of three disks have it", () => {
  const [client, followers] = [sink(), [sink(), sink()]];
  const { log, writes } = logOf(followers);
  log.accept(client)(record);
  expect(followers.map(({ sizes }) => sizes)).toEqual([[recordBytes], [recordBytes]]);
  writes[0]?.done();
  expect(client.sizes).toEqual([]);
  log.onDurable(1, 1);
  expect(client.sizes).toEqual([1]);
  log.onDurable(0, 1);
  expect(client.sizes).toEqual([1]);
});

test("records that arrive during a disk write share the next one, even if they were split", () => {
  const [one, other] = [sink(), sink()];
  const { log, writes } = logOf([]);
  const [fromOne, fromOther] = [log.accept(one), log.accept(other)];
  fromOther(record.subarray(0, 10));
  fromOne(record);
  fromOther(Buffer.concat([record.subarray(10), record]));
  fromOne(record);
  expect([one.sizes, other.sizes]).toEqual([[], []]);
  writes[0]?.done();
  expect([one.sizes, other.sizes]).toEqual([[1], []]);
  writes[1]?.done();
  expect([one.sizes, other.sizes]).toEqual([[1, 1], [2]]);
  expect(writes.map(({ size }) => size / recordBytes)).toEqual([1, 3]);
});
