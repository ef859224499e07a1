/** A byte of a value changes in the memory of a running node. */
import { closeSync, openSync, readFileSync, readSync, writeSync } from "node:fs";
import { expect, test } from "vitest";

import { base64, Gateway } from "../stores/gateway.ts";
import { StorePlatform, threeNodes } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";

const value = "primary=database-4711.example.net";

/** Changes every copy of the value in a child process. */
function flip(pid: number): void {
  const maps = readFileSync(`/proc/${pid}/maps`, "utf8").matchAll(/^(\w+)-(\w+) rw-p/gm);
  const file = openSync(`/proc/${pid}/mem`, "r+");
  for (const match of maps) {
    const [from = 0, to = 0] = match.slice(1).map((hex) => Number.parseInt(hex, 16));
    if (to - from > 2 ** 28) continue;
    const bytes = Buffer.alloc(to - from);
    readSync(file, bytes, 0, bytes.length, from);
    for (let at = bytes.indexOf(value); at >= 0; at = bytes.indexOf(value, at + 1))
      writeSync(file, "q", from + at);
  }
  closeSync(file);
}

test("the node stops serving the value, and returns with the majority's", async (context) => {
  context.skip(process.platform !== "linux", "needs Linux, to write the memory of a process");
  await using platform = await StorePlatform.start(threeNodes);
  const doorAt = await platform.create("payments", "etcd");
  const [sound, odd] = [new Gateway(doorAt("eu-global-1")), new Gateway(doorAt("ap-global-1"))];
  const valuesAt = async (door: Gateway) => (await door.list("/")).map((it) => it.value);
  await sound.put("/leader", value);
  // The log must have the value before it changes, or a checksum would find the damage.
  await odd.put("/other", "x");
  const right = [value, "x"].map((it) => base64(it));
  expect(await valuesAt(odd)).toEqual(right);

  const pid = platform.pidOf("ap");
  process.kill(pid, "SIGSTOP");
  await until(
    "it has stopped",
    5_000,
    () => /\) T /.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))?.[0],
  );
  flip(pid);
  process.kill(pid, "SIGCONT");

  await until("it warns of its rebuild, and nothing is impaired", 40_000, async () => {
    const { code, stderr } = await platform.command("status");
    return (code === 0 && stderr.includes("ap-global-1 gave up data that differed")) || undefined;
  });
  expect(await until("its door is open", 5_000, () => valuesAt(odd))).toEqual(right);
  expect([await valuesAt(sound), platform.dead]).toEqual([right, []]);
});
