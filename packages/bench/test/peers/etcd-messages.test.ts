/** Checks the encoding of etcd requests and the decoding of its responses, byte by byte. */
import { describe, expect, test } from "vitest";

import {
  hasFound,
  putRequest,
  rangeRequest,
  statusOf,
  watchNewsOf,
  watchRequest,
} from "../../src/peers/etcd-messages.ts";
import { etcdVersionOf } from "../../src/peers/etcd-program.ts";

/** Encodes a protobuf bytes field. The value must be shorter than 128 bytes. */
const bytesField = (number: number, bytes: Buffer): Buffer =>
  Buffer.concat([Buffer.from([number * 8 + 2, bytes.length]), bytes]);
const numberField = (number: number, value: number): Buffer => Buffer.from([number * 8, value]);

const hex = (bytes: Buffer): string => bytes.toString("hex");

test("requests have the fields of etcd's API", () => {
  expect(hex(putRequest("/k", Buffer.from("v")))).toBe("0a022f6b120176");
  expect(hex(rangeRequest("/k", false))).toBe("0a022f6b");
  expect(hex(rangeRequest("/k", true))).toBe("0a022f6b3801");
  expect(hex(watchRequest("/k"))).toBe("0a040a022f6b");
});

describe("answers", () => {
  const header = Buffer.concat([1, 2, 3, 4].map((number) => numberField(number, 40 + number)));

  test("a range that found nothing is no success", () => {
    const found = bytesField(2, bytesField(1, Buffer.from("/k")));
    expect(hasFound(Buffer.concat([bytesField(1, header), found, numberField(4, 1)]))).toBe(true);
    expect(hasFound(Buffer.concat([bytesField(1, header), numberField(4, 0)]))).toBe(false);
    expect(hasFound(bytesField(1, header))).toBe(false);
    expect(hasFound(Buffer.alloc(0))).toBe(false);
  });

  test("news of a watch: begun, changed, ended", () => {
    const quiet = { isCreated: false, isCanceled: false, events: [] };
    const news = (...fields: Buffer[]) =>
      watchNewsOf(Buffer.concat([bytesField(1, header), numberField(2, 5), ...fields]));
    expect(news(numberField(3, 1))).toEqual({ ...quiet, isCreated: true });
    expect(news(numberField(4, 1))).toEqual({ ...quiet, isCanceled: true });
    const event = bytesField(11, bytesField(2, bytesField(5, Buffer.from("v"))));
    const kv = { value: Buffer.from("v") };
    expect(news(event, event)).toEqual({ ...quiet, events: [{ kv }, { kv }] });
  });

  test("a server leads when the leader it knows is itself", () => {
    const status = (leader: number) =>
      statusOf(
        Buffer.concat([
          bytesField(1, header),
          bytesField(2, Buffer.from("3.4.23")),
          numberField(4, leader),
        ]),
      );
    const version = "3.4.23";
    expect(status(42)).toEqual({ version, leads: true, isLed: true });
    expect(status(7)).toEqual({ version, leads: false, isLed: true });
    expect(status(0)).toEqual({ version, leads: false, isLed: false });
  });
});

test("the version is read from what the program prints", () => {
  expect(etcdVersionOf("etcd Version: 3.4.23\nGit SHA: Not provided\n")).toBe("3.4.23");
  expect(etcdVersionOf("something else")).toBe("unknown");
});
