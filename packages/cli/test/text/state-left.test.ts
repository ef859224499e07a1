import type { Command } from "commander";
import { expect, test } from "vitest";

import { nameOf, statesLeft } from "../../src/failure/state-left.ts";
import { createProgram } from "../../src/program.ts";

/** Commands that only read or print. */
const reading = `access ls, access test, access who, audit, backends, backends check, backup ls,
  backup verify, certs revoked, certs retire-key, certs show, certs unseal, changes, chaos show,
  completion, context ls, cost, debug, doors, events, exists, fleet check, fleet diff, fleet ready,
  gameday ls, gameday show, get, group ls, help, homes ls, homes show, journal, journal ls,
  journal show, lag, ls, member list, migrate plan, migrate status, migrate verify, plan grow,
  plan latency, plan lose, quota ls, receipts, sessions, siblings, stat, status, store ls,
  store show, sync, token issued, token ls, topology, watch, zone ls, zone plan, zone show, zones`;
/** Commands that make one request, or write local files. */
const brief = `access confirm, backends hold, backends release, backup forget, backup key,
  certs init, certs issue, certs key, certs reinstate, certs renew, chaos delay, chaos heal,
  chaos kill, chaos partition, chaos restart, context add, context rm, context use, counter, create,
  elements, fields, fleet init, fleet render, global hold, global release, journal restore,
  log-level, multi, put, quota rm, quota set, resolve, sessions end, set, token create, token issue,
  token rm`;
/** Commands that handle a signal themselves. */
const handling = `backup create, bench compare, bench run, check, dashboard, dev, dns, elect,
  gameday run, lock, migrate cutover, migrate follow, scale, server`;

function commandsBelow(parent: Command): readonly Command[] {
  return parent.commands.flatMap((command) => [command, ...commandsBelow(command)]);
}

test("every command says what a signal leaves, or needs no such words", () => {
  const all = commandsBelow(createProgram("text"));
  const known = [...Object.keys(statesLeft), ...[reading, brief, handling].join().split(/,\s*/)];
  const leaves = all.filter(({ commands }) => commands.length === 0).map(nameOf);
  expect(leaves.filter((name) => !known.includes(name) && !name.startsWith("__"))).toEqual([]);
  expect(known.filter((name) => !all.map(nameOf).includes(name))).toEqual([]);
});
