import { errorCodeNumber, type MeridianErrorCode } from "@meridian/wire";
import { expect, test } from "vitest";
import { WatchBook } from "../../src/zookeeper/watch-book.ts";

/** Ends a watch that was restored after a reconnect. */
function endResumed(code: MeridianErrorCode) {
  const sent: unknown[] = [];
  const book = new WatchBook(
    () => sent.length + 1,
    (request) => sent.push(request),
  );
  const { request, settle } = book.add("recursive", "/a", {
    cluster: "eu",
    incarnation: 1,
    index: 1,
  });
  settle(true);
  const error = { code: errorCodeNumber(code), message: "", hint: "", retryAfterMs: 0 };
  const told = { watch: request.id ?? 0, events: [], positions: [], laterResponses: 0, error };
  return { endsConnection: book.take([told]) === undefined, setAgain: sent.length };
}

test.each(["PERMISSION_DENIED", "RESIDENCY_DENIED"] as const)(
  "a restored watch that ends with %s ends its connection",
  (code) => expect(endResumed(code)).toEqual({ endsConnection: true, setAgain: 0 }),
);

test("a restored watch whose history is gone goes on from now", () => {
  expect(endResumed("COMPACTED")).toEqual({ endsConnection: false, setAgain: 1 });
});
