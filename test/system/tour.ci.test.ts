/** Checks that the commands in the README and the tour behave as those pages describe. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, test } from "vitest";

import { platformOfFile } from "./support/file-platform.ts";
import { root } from "./support/program.ts";
import { Shell } from "./support/shell.ts";
import { backendSection, quickNpx, stepsOf, typed } from "./tour-steps.ts";

/**
 * Uses TLS, because a secure platform does everything that a plaintext one does. The reference
 * pages are tested on a plaintext platform.
 */
const platform = platformOfFile({ profile: "compact", isSecure: true });
let shell: Shell | undefined;

afterAll(() => shell?.[Symbol.dispose]());

test("every line of the README and of the tour does what it says", async () => {
  const steps = ["README.md", "docs/tour.md"]
    .flatMap((page) => stepsOf(readFileSync(join(root, page), "utf8")))
    .filter(({ section }) => section !== backendSection);
  expect(steps.length).toBeGreaterThan(20);
  const { authority = "", certificate = "", key = "" } = platform().tlsFiles ?? {};
  const [endpoint = ""] = platform().endpoints["regional"]?.["us-west"] ?? [];
  shell = new Shell(root, {
    MERIDIAN_TOPOLOGY: join(platform().data, "topology.yaml"),
    ETCDCTL_CACERT: authority,
    ETCDCTL_CERT: certificate,
    ETCDCTL_KEY: key,
    TLS_CA: authority,
    TLS_CERT: certificate,
    TLS_KEY: key,
  });
  for (const [at, { section, line, prints }] of steps.entries()) {
    // The first line uses the real `npx`, to show that npm finds the command.
    if (at === 1) await shell.run(quickNpx);
    // Another platform on this machine may have taken the first port for stores.
    const [, door = ""] = /^etcdctl --endpoints ([^\s,]+)/m.exec(shell.output) ?? [];
    const here = line
      .replace("127.0.0.1:23790", door)
      // With TLS, a new store must say who may connect.
      .replace(/store create \S+/, "$& --allow-all")
      .replace(/^(?=MERIDIAN_REGION=\S+ node )/, `MERIDIAN_ENDPOINTS=${endpoint} `);
    const { output, code } = await typed(shell, here, prints);
    expect(output, `${section}: ${line}`).toContain(prints);
    expect(code, `${section}: ${line}\n${output}`).toBe(0);
  }
});

test("the worker that took over has a greater fencing token", () => {
  const text = shell?.output ?? "";
  const tokens = [...text.matchAll(/(west|asia) works with fencing token (\d+)/g)];
  const first = tokens.find(([, name]) => name === "west");
  const second = tokens.findLast(([, name]) => name === "asia");
  expect(Number(second?.[2])).toBeGreaterThan(Number(first?.[2] ?? Infinity));
});
