/** The commands that call the admin API print what the last release has printed. */
import { execFile } from "node:child_process";
import { join } from "node:path";

import { expect, test } from "vitest";

import { endpointsOf } from "../../compatibility/nodes.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { cleanEnvironment, meridianOk, program } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { startSmallestPlatform } from "../support/smallest-platform.ts";

/** The story ends as it begins, so that each command tells it on the same platform. */
const story = [
  "quota set /global/q --nodes 5",
  "quota set /global/q --bytes 1MiB",
  "quota rm /global/q",
  "quota rm /global/q",
  "access ls",
  "audit --writes /a",
  "access test user:a read /a",
  "access grant user:a /a --verbs read",
  "access grant anyone / --verbs all",
  "access grant group:a /a --verbs read,list --from eu-west --role team",
  "access ls",
  "audit --writes /a,/b",
  "access who /a/b",
  "access test user:a read /a/b",
  "access revoke group:a --role team",
  "access revoke user:a",
  "delete /meridian/access",
  "certs revoke --serial 5A --reason lost",
  "certs revoked",
  "certs reinstate --serial 5a",
  "certs reinstate --serial 5a",
  "homes create /users/ada",
  "homes create /users/ada",
  "homes create /users/bob --home nowhere",
  "homes create /shared/ada",
  "homes move /users/ada --to eu-west",
  "homes show /users/ada",
  "homes ls /users",
  "homes show /users/bob",
  "delete /users --recursive",
  "journal ls",
  "journal show nothing",
  "journal restore nothing",
  "receipts",
  "receipts us-west-9",
];

/** The exit code and the JSON of a line, without what differs between runs. */
function run(command: string, line: string, endpoint: string): Promise<unknown> {
  const words = [command, ...line.split(" "), "--endpoints", endpoint, "-o", "json"];
  return new Promise((resolve) => {
    execFile(process.execPath, words, { env: cleanEnvironment() }, (error, output) => {
      const steady = output.replaceAll(/\b[0-9a-f]{12}\b|"since":"[^"]*"/g, "…");
      resolve({ line, code: error?.code ?? 0, output: line.startsWith("delete") ? "" : steady });
    });
  });
}

test.for(["this", "the last"])(
  "the command is unchanged at servers of %s release",
  async (servers, context) => {
    context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
    const released = join(earlierRelease(), "packages/cli/bin/meridian.js");
    await using scratch = new Scratch("admin-release");
    const port = await claimPorts("platform");
    await using _nodes = startSmallestPlatform(scratch, port, () =>
      servers === "this" ? undefined : released,
    );
    const [endpoint = ""] = endpointsOf("us-west", port);
    await until("a healthy platform", 90_000, () =>
      meridianOk(["status", "--endpoints", endpoint]),
    );
    const tell = async (command: string): Promise<readonly unknown[]> => {
      const told = [];
      for (const line of story) told.push(await run(command, line, endpoint));
      return told;
    };
    const expected = await tell(released);
    expect(expected[0]).toMatchObject({ code: 0 });
    expect(await tell(program)).toEqual(expected);
  },
);
