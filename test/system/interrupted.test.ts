/** Sends signals to commands while they wait for a node that does not answer. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster } from "./support/cluster.ts";
import { RunningCommand } from "./support/running-command.ts";
import { Scratch } from "./support/scratch.ts";

async function interrupted(signal: NodeJS.Signals, ...args: readonly string[]) {
  await using node = createServer((socket) => socket.resume().on("error", () => {}));
  await once(node.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(node.address() as AddressInfo).port}`;
  await using command = new RunningCommand([...args, "--endpoints", address], {});
  await Promise.race([once(node, "connection"), command.ended]);
  command.signal(signal);
  // The signal itself ends the command, so that a shell leaves its loop.
  expect(await command.ended).toBe(null);
  return command;
}

test("a change of a zone names the command that shows its outcome", async () => {
  const moving = await interrupted("SIGINT", "zone", "move", "/r&d", "--to", "eu");
  expect(moving.stderr).toMatch(/servers go on .*`meridian zone show '\/r&d'` \[INTERRUPTED\]\n$/);
  const putting = await interrupted("SIGTERM", "zone", "put", "/a", "--home", "eu", "-o", "json");
  expect(JSON.parse(putting.stdout)).toMatchObject({ error: { code: "INTERRUPTED" } });
});

test("a dry run has changed nothing", async () => {
  const { stderr } = await interrupted("SIGHUP", "zone", "rm", "/a", "--dry-run");
  expect(stderr).toContain("interrupted: nothing was changed");
});

test("a restore says that a part may be restored", async () => {
  await using scratch = new Scratch("interrupted");
  await using cluster = await Cluster.start(scratch, 1);
  const to = ["--to", join(scratch.path, "backups")];
  expect(await cluster.run(["backup", "create", ...to])).toMatchObject({ code: 0 });
  const { stderr } = await interrupted("SIGINT", "backup", "restore", ...to);
  expect(stderr).toContain("a part may be restored");
});
