import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { WatchBook } from "../../src/zookeeper/watch-book.ts";

test.each(["PERMISSION_DENIED", "RESIDENCY_DENIED", "OVERLOADED", "COMPACTED", "MOVED"] as const)(
  "a watch that ends with %s is not set again behind its client's back",
  (code) => {
    const sent: unknown[] = [];
    const book = new WatchBook(
      () => 1,
      (request) => sent.push(request),
    );
    const { id, keep } = book.add("recursive", "/a");
    keep();
    const error = new MeridianError(code, "").toWire();
    const told = { watch: id, events: [], positions: [], laterResponses: 0, error };
    expect([book.take([told]), sent]).toEqual([error, []]);
  },
);
