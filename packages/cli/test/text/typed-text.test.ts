/** Times, sizes, lists and paths as people type them at a terminal. */
import { parseSource } from "@meridian/connectors/address";
import { bytesOf, listOf, millisecondsOf } from "@meridian/input";
import { Command } from "commander";
import { expect, onTestFinished, test, vi } from "vitest";

import { restoreRequest } from "../../src/backup/restore-request.ts";
import { momentOf } from "../../src/backup/source.ts";
import { checkOptionPaths } from "../../src/command/option-paths.ts";
import { momentOrAge, wholeNumber } from "../../src/command/options.ts";
import { checkPath } from "../../src/command/path-check.ts";
import { endpointsOf } from "../../src/connection/whereabouts.ts";

test("a backup is restored to a time that can mean only one", () => {
  const time = Date.UTC(2026, 11, 20, 10);
  for (const good of [
    "2026-12-20T10:00:00Z",
    "2026-12-20 10:00 UTC",
    "2026-12-20T11:00:00+01:00",
    "Sun Dec 20 10:00:00 UTC 2026",
    "Sun, 20 Dec 2026 10:00:00 GMT",
  ]) {
    expect(momentOf(good)).toBe(time);
  }
  expect(momentOf(" eu-west@12 ")).toBe("eu-west@12");
  for (const vague of ["5", "eu 5", "01/02/2026", "12-20", "2026-02-30", "EU-West@12", "10m"]) {
    expect(() => momentOf(vague)).toThrow(`found "${vague}"`);
  }
});

/** Stops the clock for the rest of a test. */
function stopClockAt(time: string): void {
  vi.setSystemTime(time);
  onTestFinished(() => void vi.useRealTimers());
}

test("a refused moment is answered with the choices", () => {
  expect(() => momentOf("2026-12-20 10:00 IST")).toThrow("or 2026-12-20T10:00:00+05:30 (India)");
});

test("only nodes, which start at different times, refuse a relative moment", () => {
  stopClockAt("2026-12-20T10:00:00Z");
  expect(momentOf("10m ago")).toBe(Date.UTC(2026, 11, 20, 9, 50));
  const { signal } = new AbortController();
  expect(() => restoreRequest({ restore: "backups", at: "10m ago" }, signal)).toThrow(
    "give every node --at 2026-12-20T09:50:00.000Z",
  );
  expect(() => restoreRequest({ restore: "backups", at: "@1797760200" }, signal)).not.toThrow();
});

test("a flag for an age takes a moment too, and its plain numbers stay milliseconds", () => {
  stopClockAt("2026-12-20T10:00:00Z");
  const since = momentOrAge(1, 86_400_000);
  for (const text of ["1h", "3600000", "1h ago", "@1797757200", "Sun 2026-12-20 10:00:00 CET"])
    expect(since(text)).toBe(Date.UTC(2026, 11, 20, 9));
  expect(() => since("1797757201")).toThrow("Write @1797757201 for a Unix time, or 1797757201ms");
  expect(() => since("2d")).toThrow("from 1ms to 1d");
  expect(() => since("2026-12-21")).toThrow("is in the future");
  expect(() => since("2026-02-30")).toThrow("February 2026 has the days 1 to 28");
});

test("times have the units that people and other programs write", () => {
  const times = { "2h30m": 9_000_000, "5 s": 5_000, "10 minutes": 600_000, "1.001s": 1_001 };
  for (const [text, ms] of Object.entries(times)) expect(millisecondsOf(text)).toBe(ms);
  for (const wrong of ["1,000", "10.000", "5S", "m", "5s5", "1 2", "-", ""]) {
    expect(millisecondsOf(wrong)).toBe(undefined);
  }
});

test("sizes are powers of 1,000 or 1,024 by their unit; 1G may be either, and is none", () => {
  const sizes = { "64": 64, "1 GB": 1e9, "64MiB": 2 ** 26, "64Mi": 2 ** 26, "1.5kb": 1_500 };
  for (const [text, bytes] of Object.entries(sizes)) expect(bytesOf(text)).toBe(bytes);
  for (const wrong of ["1G", "64M", "1,000", "10.000", "1iB", "GB", ""])
    expect(bytesOf(wrong)).toBe(undefined);
});

test("a count with a point between its thousands is refused", () => {
  expect(wholeNumber(1, 1e9)("10000")).toBe(10_000);
  expect(() => wholeNumber(1, 1e9)("10.000")).toThrow("whole number");
});

test("spaces behind the commas of a list are no part of its items", () => {
  expect(listOf("eu-west, us-east,")).toEqual(["eu-west", "us-east"]);
});

test("an endpoint may be a URL, and one that is almost right is answered with what is", () => {
  expect(endpointsOf("localhost:7400/, http://a:7401/")).toEqual(["localhost:7400", "a:7401"]);
  expect(() => endpointsOf("7400")).toThrow("did you mean 127.0.0.1:7400?");
  expect(() => endpointsOf("localhost")).toThrow("did you mean localhost:7400?");
});

test.each(["app/a", "./app/a", "/app/a/", "//app//a", "“/app/a”"])(
  "the path %s is answered with the one that was meant",
  async (path) => {
    const command = new Command("get").argument("<path>").action(() => {});
    command.parse([path], { from: "user" });
    await expect(checkPath(command)).rejects.toThrow("did you mean /app/a?");
  },
);

test("the port of another system tells which one was meant", () => {
  expect(() => parseSource("localhost:2181/app")).toThrow("zookeeper://localhost:2181/app?");
  expect(() => parseSource("http://a:2379")).toThrow("did you mean etcd://a:2379?");
  expect(() => parseSource("consul://http://a:8500")).toThrow("did you mean consul://a:8500?");
  expect(() => parseSource("a:80")).toThrow(/found "a:80"$/);
});

test("a path that a shell left as it is makes no directory called ~", () => {
  const run = (...args: readonly string[]): void => {
    const command = new Command("server").option("--data <dir>").option("--node <name>");
    checkOptionPaths(command.parse(args, { from: "user" }));
  };
  expect(() => run("--data=~/meridian")).toThrow("--data: ~ is not expanded here");
  expect(() => run("--data", "./~/meridian", "--node", "~")).not.toThrow();
});
