import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { LogBuffer, logBytesMax } from "../src/observability/log-buffer.ts";

/** A buffer whose reader takes `room` more bytes, and `refill` more in each pause. */
function scene(room: number) {
  const reader = { room, refill: 0, text: "", pausedMs: 0, retry: () => {} };
  const buffer = new LogBuffer(
    {
      write(bytes) {
        const taken = Math.min(reader.room, bytes.byteLength);
        reader.room -= taken;
        reader.text += Buffer.from(bytes.subarray(0, taken)).toString();
        return taken;
      },
      after: (_, callback) => void (reader.retry = callback),
      pause(ms) {
        reader.pausedMs += ms;
        reader.room += reader.refill;
      },
    },
    (dropped) => `dropped ${dropped}\n`,
  );
  return { reader, buffer };
}

test("a reader that returns gets whole lines: the begun one, a count, and the newest", () => {
  const { reader, buffer } = scene(10);
  const lines = Array.from({ length: 3_000 }, (_, at) => `${String(at).padEnd(1_023)}\n`);
  for (const line of lines) buffer.write(line);
  const kept = logBytesMax / 1_024;
  expect(buffer.dropped).toBe(2_999 - kept);
  expect(reader.pausedMs).toBe(0);
  reader.room = Infinity;
  reader.retry();
  expect(reader.text).toBe([lines[0], `dropped ${2_999 - kept}\n`, ...lines.slice(-kept)].join(""));
});

test.each([
  ["waits for a slow reader", 1, "first\nlast\n"],
  ["gives a stalled reader up", 0, ""],
])("the exit %s", (_, refill, taken) => {
  const { reader, buffer } = scene(0);
  buffer.write("first\n");
  buffer.write("last\n");
  reader.refill = refill;
  buffer.drain();
  expect(reader.text).toBe(taken);
  expect(reader.pausedMs).toBeLessThanOrEqual(1_000);
});

/** The arguments of a process that logs 4 MB, says so on descriptor `to`, and runs `ending`. */
function loggingArguments(ending: string, to = 1): readonly string[] {
  const source = new URL("../src/observability/log.ts", import.meta.url).href;
  const program = `
    import { spawnSync } from "node:child_process";
    import { writeSync } from "node:fs";
    import { droppedLogLines, openLog } from "${source}";
    const log = openLog("info", { node: "a" });
    // A child that shares the pipe switches it back to blocking.
    spawnSync("true", { stdio: ["ignore", "ignore", "inherit"] });
    for (let at = 0; at < 4000; at += 1) log.info({ at }, "x".repeat(1000));
    writeSync(${to}, String(droppedLogLines()));
    ${ending}`;
  const options = ["--conditions=@meridian/source", "--input-type=module"];
  return [...options, "--eval", program];
}

function logging(ending: string) {
  return spawn(process.execPath, loggingArguments(ending));
}

test("a process whose terminal takes nothing works on", async (context) => {
  const hasScript = spawnSync("script", ["--version"]).status === 0;
  context.skip(!hasScript, "needs script, of util-linux");
  const words = [process.execPath, ...loggingArguments("", 3)].map((word) => `'${word}'`);
  // The program `script` copies from the terminal to a pipe, which is read only afterwards.
  const child = spawn("script", ["-qec", words.join(" "), "/dev/null"], {
    stdio: ["pipe", "pipe", "ignore", "pipe"],
  });
  const [dropped] = await once(child.stdio[3]!, "data");
  expect(Number(String(dropped))).toBeGreaterThan(0);
  expect(await text(child.stdout!)).toContain("INFO a: xxx");
});

test("a process whose log is never read works on, and exits", async () => {
  const child = logging("");
  const [dropped, [code]] = await Promise.all([text(child.stdout), once(child, "exit")]);
  expect(Number(dropped)).toBeGreaterThan(0);
  expect(code).toBe(0);
});

test("the lines that wait at a crash reach the reader, and none is lost uncounted", async () => {
  const child = logging(`process.stdin.resume().on("end", () => { throw new Error("crash"); });`);
  await once(child.stdout, "data");
  child.stdin.end();
  const lines = (await text(child.stderr)).split("\n").filter((line) => line.startsWith("{"));
  const records = lines.map((line) => JSON.parse(line) as { at?: number; dropped?: number });
  expect(records.at(-1)?.at).toBe(3_999);
  expect(records.reduce((sum, { dropped = 1 }) => sum + dropped, 0)).toBe(4_000);
});
