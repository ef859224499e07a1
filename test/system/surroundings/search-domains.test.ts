/** Resolves a name beside the system's resolver, in network and mount namespaces of its own. */
import { execFileSync, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { root } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

/** The DNS server holds its answers for the search domain until a second resolver asks. */
const program = `
  import { createSocket } from "node:dgram";
  import { lookup } from "node:dns/promises";
  import { machineNames } from "@meridian/transport";
  import packets from "dns-packet";
  const [held, ports] = [[], new Set()];
  const server = createSocket("udp4", (query, { port, address }) => {
    const { id, questions, questions: [{ name, type }] } = packets.decode(query);
    const isOwn = /cluster/i.test(name);
    const answers = type === "A" ? [{ name, type, data: isOwn ? "127.0.0.2" : "127.0.0.3" }] : [];
    const flags = packets.RECURSION_AVAILABLE;
    const answer = packets.encode({ type: "response", id, flags, questions, answers });
    const send = () => server.send(answer, port, address);
    if (!isOwn) return send();
    held.push(send);
    if (ports.add(port).size > 1) for (const each of held.splice(0)) each();
  });
  await new Promise((resolve) => server.bind(53, "127.0.0.1", resolve));
  const { addresses } = await machineNames.resolve("node-1.test");
  console.log(...addresses, (await lookup("node-1.test")).address);
  process.exit();`;

test("a slow search domain does not make a name absolute", async ({ skip }) => {
  skip(spawnSync("unshare", ["-nm", "ip", "link"]).status !== 0, "needs root and iproute2");
  await using scratch = new Scratch("search-domains");
  const file = join(scratch.path, "resolv.conf");
  writeFileSync(file, "nameserver 127.0.0.1\nsearch cluster.example\noptions ndots:5 timeout:30\n");
  writeFileSync(`${file}.order`, "hosts: files dns\n");
  const mounts = 'mount --bind "$0" /etc/resolv.conf; mount --bind "$0.order" /etc/nsswitch.conf';
  const shell = ["sh", "-ec", `ip link set lo up; ${mounts}; exec "$@"`, file];
  const words = ["-nm", ...shell, process.execPath, "--input-type=module", "-e", program];
  const printed = execFileSync("unshare", words, { cwd: root, encoding: "utf8" });
  expect(printed).toBe("127.0.0.2 127.0.0.2\n");
});
