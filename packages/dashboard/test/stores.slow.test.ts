/** The stores in a real browser. Their health is judged by the real model, from nodes' reports. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { FleetEvent, FleetStatus } from "@meridian/admin";
import { type Browser, chromium, type Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { serveDashboard } from "../src/index.ts";
import { fakePlatform, optionsOf } from "./fake-platform.ts";
import { fleetOf } from "./fleet.ts";
import { markup, reportsOn } from "./store-reports.ts";

const executablePath = "/usr/bin/chromium";
/** If set, the directory in which to save screenshots. */
const pictures = process.env["MERIDIAN_PICTURES"];
let browser: Browser | undefined;

beforeAll(async () => {
  if (existsSync(executablePath))
    browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });
});
beforeEach((context) => context.skip(!browser, `needs ${executablePath}: install chromium`));
afterAll(() => browser?.close());

/** One region without a global tier. */
function regionWith(count: number, isTroubled: boolean): FleetStatus {
  const storesAt = reportsOn(count, isTroubled);
  const fleet = fleetOf({ names: ["eu-west"], leader: "eu-west", storesAt });
  const { global: _, ...clusters } = fleet.clusters;
  const nodes = fleet.nodes.map((it) => ({ ...it, status: { ...it.status!, mirrors: [] } }));
  return { ...fleet, nodes, clusters, zones: [] };
}

const fullText = "store payments is full";
const fullEvent = {
  id: "store/payments/alarm/full/@1",
  kind: "alarm",
  level: "bad",
  text: fullText,
  cause: "",
  fromMs: Date.now(),
  seenBy: ["eu-west-1"],
} as unknown as FleetEvent;

/** Opens the overview. The test fails on any error of the page, and if markup has run. */
async function open(fleet: FleetStatus, width = 1280): Promise<Page> {
  const platform = fakePlatform(fleet);
  const served = await serveDashboard(
    optionsOf({
      ...platform,
      events: () => Promise.resolve({ events: [fullEvent], unreachable: [] }),
      questions: { ...platform.questions, stores: () => Promise.resolve({ stores: [] }) },
    }),
  );
  const page = await (browser as Browser).newPage({ viewport: { width, height: 900 } });
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("console", (said) => said.type() === "error" && faults.push(said.text()));
  page.on("dialog", (dialog) => faults.push(`a script has run: ${dialog.message()}`));
  onTestFinished(async () => {
    await page.close();
    await served.close();
    expect(faults).toEqual([]);
  });
  await page.goto(served.url);
  await page.waitForSelector(".matrix");
  return page;
}

const headsOf = (page: Page, table: string) => page.locator(`${table} thead th`).allInnerTexts();
const namesOf = (page: Page) => page.locator("table.stores tbody th").allInnerTexts();

test("a platform without stores shows none, nor the columns that it cannot fill", async () => {
  const page = await open(regionWith(0, false));
  expect(await page.locator("h2:has-text('Stores')").count()).toBe(0);
  const heads = ["region", "alarms", "nodes", "leader", "load", "SDK clients"];
  expect(await headsOf(page, ".matrix")).toEqual(heads);
  await page.click("nav >> text=stores");
  await page.waitForSelector("text=No stores. Create one");
  await page.goto(`${page.url()}?name=gone`);
  await page.waitForSelector("text=The platform has no store gone.");
});

test("healthy stores are green, and show their home only if there are several", async () => {
  const page = await open(regionWith(3, false));
  expect(await page.innerText("header.good p")).toMatch(/all 3 stores are healthy/);
  expect(await page.locator("table.stores .good").count()).toBe(3);
  expect(await page.innerText("table.stores")).toMatch(
    /payments\s+ok\s+256 MiB of 1 GiB\s+0 B\s+1,200\s+15\s+2 ms\s+12\s+3\/3\s+etcd/,
  );
  expect(await headsOf(page, "table.stores")).not.toContain("home");
  const wide = await open(fleetOf({ storesAt: reportsOn(3, false) }));
  expect(await headsOf(wide, "table.stores")).toContain("home");
  expect(await headsOf(wide, ".matrix")).toContain("copies");
});

test("an alarm appears once on the overview, and once on its store's page", async () => {
  const page = await open(regionWith(3, true));
  const told = async () => (await page.innerText("#page")).split(fullText).length - 1;
  expect(await page.innerText("header.bad p")).toMatch(/3 stores have alarms/);
  const kinds = await page.locator("table.stores .alarm").allInnerTexts();
  expect(kinds).toEqual(["full", "nearly-full", "throttled"]);
  expect(await told()).toBe(1);
  await page.click(".problems a:text-is('payments')");
  await page.waitForSelector("h2:has-text('Store payments')");
  expect(await told()).toBe(1);
  expect(await page.innerText("main .banner.bad code")).toMatch(/^meridian store set payments/);
  expect(await page.innerText("table.doors")).toMatch(/eu-west-3\s+serving\s+eu-west-3:23790/);
  await page.waitForSelector("section:has(h2:text-is('Size')) li:has-text('data') >> text=1 GiB");
});

test("the names of stores and of clients stay text", async () => {
  const page = await open(regionWith(3, true));
  const elements = () => page.locator("#page img, #page b:text-is('web')").count();
  expect(await page.innerText(".problems")).toContain("etcd:<b>web</b>");
  expect(await page.innerText(".problems")).toContain(`store ${markup} is nearly full`);
  expect(await elements()).toBe(0);
  await page.getByRole("link", { name: markup }).click();
  expect(await page.innerText("table.clients")).toContain("<img src=x onerror=alert(1)>");
  expect(await page.innerText(".subject")).toContain(`Store ${markup}`);
  expect(await elements()).toBe(0);
});

test("of 100 stores, those with alarms come first, and a filter finds the others", async () => {
  const page = await open(regionWith(100, true));
  expect((await namesOf(page)).slice(0, 4)).toEqual(["payments", markup, "kafka", "team-3"]);
  expect(await page.innerText(".more")).toBe("92 more, all ok");
  await page.click(".more a");
  await expect.poll(async () => (await namesOf(page)).length).toBe(100);
  await page.fill("[type=search]", "TEAM-42");
  await expect.poll(() => namesOf(page)).toEqual(["team-42"]);
});

test("a store is not green while a node is silent", async () => {
  const page = await open(fleetOf({ storesAt: reportsOn(3, false), silent: "apac" }));
  expect(await page.locator("table.stores .good").count()).toBe(0);
  await page.click("table.stores a:text-is('kafka')");
  expect(await page.innerText("main .banner.unknown")).toContain("apac-1 is not responding");
  await page.waitForSelector("text=Not known: the clients of apac-1");
});

test("a cluster that never had a spare voter shows that as a warning", async () => {
  const fleet = regionWith(0, false);
  const cluster = fleet.clusters["eu-west"]!;
  const clusters = { "eu-west": { ...cluster, members: cluster.members.slice(0, 1) } };
  const page = await open({ ...fleet, nodes: fleet.nodes.slice(0, 1), clusters });
  expect(await page.innerText("td.warning")).toBe("none: one failure can stop writes");
});

test.for([
  [3, 360],
  [100, 360],
  [100, 1280],
] as const)("%i stores fit at %i pixels", async ([count, width]) => {
  const page = await open(regionWith(count, true), width);
  const shown = { overview: ".matrix", stores: ".stores", "stores?name=kafka": ".clients" };
  for (const [name, element] of Object.entries(shown)) {
    await page.goto(new URL(`#${name}`, page.url()).href);
    await page.waitForSelector(`nav a[aria-current][href="#${name.split("?")[0]}"]`);
    await page.waitForSelector(`main ${element}`);
    expect(await page.evaluate("document.documentElement.scrollWidth"), `${name} fits`).toBe(width);
    const path = join(pictures ?? "", `${name}-${count}-stores-${width}.png`);
    if (pictures !== undefined) await page.screenshot({ path, fullPage: true });
  }
});
