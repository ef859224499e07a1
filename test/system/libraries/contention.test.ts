/** Go, Python and the SDK take turns at one lock, count them and watch the count, under faults. */
import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Proxies } from "../support/proxy.ts";
import { Scratch } from "../support/scratch.ts";
import { buildDrivers, Driver, languages } from "./driver.ts";
import { startFleet } from "./fleet.ts";
import { counter, Turns, zone } from "./turns.ts";

const strict = { name: "strict", path: "/jobs/news", level: "strict" };
const sessionMs = 5_000;

test("one holder at a time, through cuts, pauses, lost regions and moves", async () => {
  await using scratch = new Scratch("library-contention");
  const commands = await buildDrivers(scratch);
  await using fleet = await startFleet(scratch);
  const { a, b, link } = fleet;
  const own = { region: "a", endpoints: [a.address], sessionTimeoutMs: 60_000 };
  await using sdk = await until("a session", 30_000, () => connect(own));
  await until("the counter", 30_000, () => sdk.create(counter, "", { parents: true }));
  const endpoints = [b.address, a.address];
  await using goLines = await Proxies.before(endpoints);
  await using pythonLines = await Proxies.before(endpoints);
  using go = new Driver(commands.go);
  using python = new Driver(commands.python);
  const [drivers, lines] = [
    { go, python },
    { go: goLines, python: pythonLines },
  ];
  using turns = new Turns(scratch);
  const from = sdk.token;
  for (const name of languages) {
    const data = endpoints.map((address) => lines[name].addressOf(address)).join(",");
    await drivers[name].ok("connect", { data, sessionMs, ms: 60_000 });
    await drivers[name].ok("watch", { path: counter, token: from });
    await drivers[name].ok("watch", strict);
    turns.join(name, drivers[name]);
  }
  turns.joinSdk(sdk, from);
  await turns.goOn("the start");

  link.stall("both");
  await turns.goOn("a cut between the clients' region and the home", { isWatched: false });
  await sdk.create(strict.path);
  await Promise.all([go.ok("next", strict), python.ok("next", strict)]);
  link.stall("nothing");
  await turns.goOn("the end of that cut");
  b.signal("SIGSTOP");
  await turns.goOn("a region that hangs");
  await b.stop("SIGKILL");
  for (const name of languages) {
    await turns.whileHeld(name, "lost", async () => {
      lines[name].stall("both");
      await turns.nextHolder();
      lines[name].stall("nothing");
    });
    await turns.whileHeld(name, "lost", async (token) => {
      turns.paused.add(token);
      drivers[name].signal("SIGSTOP");
      await turns.nextHolder();
      drivers[name].signal("SIGCONT");
    });
  }
  await a.stop("SIGKILL");
  for (const server of [a, b]) server.start();
  await fleet.untilWhole();
  await turns.goOn("the loss of both regions");
  await turns.whileHeld("go", "releases", () => sdk.zones.move(zone, "b"));
  await turns.whileHeld("python", "releases", () => sdk.zones.move(zone, "a"));
  await sdk.zones.move(zone, "b");
  await turns.goOn("a move between turns");
  await turns.expectSafety(sdk);
  expect((await sdk.zones.show(zone))?.home).toBe("b");
});
