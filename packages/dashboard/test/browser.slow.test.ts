import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Browser, chromium, type Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type Dashboard, serveDashboard } from "../src/index.ts";
import { fakePlatform, optionsOf } from "./fake-platform.ts";
import { fleetOf } from "./fleet.ts";

/** Chromium's location on Debian and Ubuntu. These tests are skipped if it is missing. */
const executablePath = "/usr/bin/chromium";
const isMissing = !existsSync(executablePath);
const why = `needs ${executablePath}: apt-get install chromium`;
/** If set, the directory in which to save a screenshot of each page. */
const pictures = process.env["MERIDIAN_PICTURES"];

/** Each page, and an element that it shows once it has loaded. */
const pages = {
  overview: ".matrix",
  charts: "canvas",
  nodes: ".tall table",
  "nodes?name=eu-west-2": "canvas",
  replication: "canvas",
  events: ".time-line",
  data: ".children",
  stores: "table",
  backups: "p:has-text('No continuous backup')",
  conflicts: "table",
  sessions: "table",
  cost: "table",
};
const done: string[] = [];
const dashboards = new Map<number, Dashboard>();
let browser: Browser | undefined;

beforeAll(async () => {
  if (isMissing) return;
  browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });
  const many = ["eu-west", ...Array.from({ length: 39 }, (_, at) => `region-${at + 1}`)];
  const fleets = [
    fleetOf({ down: "us-east", leader: "eu-central", failedOver: "us-west", full: "eu-west-2" }),
    fleetOf({ names: many }),
    fleetOf({ names: ["us-east", "eu-west", "apac"], unsaved: "eu-west" }),
  ];
  for (const fleet of fleets) {
    const regions = new Set(fleet.nodes.map(({ region }) => region)).size;
    dashboards.set(regions, await serveDashboard(optionsOf(fakePlatform(fleet, done))));
  }
});
afterAll(async () => {
  await browser?.close();
  for (const dashboard of dashboards.values()) await dashboard.close();
});

async function open(
  regions: number,
  width: number,
  colorScheme: "light" | "dark" = "light",
): Promise<{ readonly page: Page; readonly faults: string[]; readonly url: string }> {
  const url = dashboards.get(regions)?.url ?? "";
  const page = await (browser as Browser).newPage({
    viewport: { width, height: 900 },
    colorScheme,
  });
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("console", (said) => said.type() === "error" && faults.push(said.text()));
  page.on("request", (request) => {
    if (!request.url().startsWith(url) && !request.url().startsWith("data:")) {
      faults.push(`asks another host: ${request.url()}`);
    }
  });
  await page.goto(url);
  await page.waitForSelector("main section");
  return { page, faults, url };
}

test.each([
  [7, 360, "light"],
  [7, 1280, "dark"],
  [40, 360, "dark"],
  [40, 1920, "dark"],
] as const)("%i regions fit at %i pixels, %s", async (regions, width, scheme) => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const { page, faults, url } = await open(regions, width, scheme);
  for (const [name, shown] of Object.entries(pages)) {
    await page.goto(`${url}#${name}`);
    await page.waitForSelector(`nav a[aria-current][href="#${name.split("?")[0]}"]`);
    await page.waitForSelector(`main ${shown}`);
    const excess = await page.evaluate("document.documentElement.scrollWidth - innerWidth");
    expect(excess, `${name} is as wide as the window`).toBeLessThanOrEqual(0);
    if (pictures !== undefined) {
      const path = join(pictures, `${name}-${regions}-${width}-${scheme}.png`);
      await page.screenshot({ path, fullPage: true });
    }
  }
  expect(faults).toEqual([]);
  await page.close();
});

test("the overview leads to the node with a full disk in two clicks", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const { page, faults, url } = await open(7, 360);
  await page.click(".matrix tr:has-text('disk-full') button");
  await page.click("dialog tr:has-text('disk-full') a");
  await page.waitForSelector("dialog", { state: "detached" });
  expect(page.url()).toBe(`${url}#nodes?name=eu-west-2`);
  const text = await page.innerText("main section");
  expect(text).toContain("disk-full eu-west-2 has no disk space for <b>writes</b>");
  expect(text).toMatch(/version\s+0\.2\.0[^]*free disk space\s+0 B/);
  expect(await page.innerText(".banners")).toContain("would stop writes in eu-west");
  await page.goBack();
  await page.click(".problems li:has-text('<b>writes</b>') a");
  expect(page.url()).toBe(`${url}#nodes?name=eu-west-2`);

  await page.goto(`${url}#nodes?name=us-east-1`);
  await page.waitForSelector("main section:has-text('is not responding') >> text=start it again");

  await page.goto(`${url}#nodes?name=apac-3`);
  await page.waitForSelector("h2:has-text('apac-3')");
  expect(await page.innerText(".facts")).toMatch(/free disk space\s+–/);
  await page.waitForSelector("section:has(h2:text('Free disk space')) >> text=No data");
  expect(faults).toEqual([]);
  await page.close();
});

test("stores without a health show states, sizes, settings, faults and kept data", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const { page, faults, url } = await open(7, 1280);
  await page.goto(`${url}#stores`);
  const text = await page.innerText("table.stores");
  expect(text).toMatch(/payments\s+not known\s+serving\s+2 GiB of 2 GiB/);
  expect(await page.innerText("table.stores-uses")).toMatch(
    /payments\s+watches, at its limit\s+eu-west-2\s+10,000\s+12.0 %\s+312\s+ip:.*<b>web<\/b>/s,
  );
  expect(text).toMatch(/orders\s+not known\s+restoring: 12,000 keys received/);
  expect(text).toMatch(/carts\s+not known\s+restoring: calls wait, 300 keys/);
  expect(await page.locator("table.stores .good").count()).toBe(0);
  expect(await page.innerText("main")).toMatch(/Removed.*legacy.*488 KiB/s);
  await page.click("table.stores a:text-is('payments')");
  await page.waitForSelector(".facts >> text=/allows web, api; own TLS; watch.*10,000 watches a/");
  expect(await page.innerText("main .banner")).toContain("port 23790 is in use");
  expect(faults).toEqual([]);
  await page.close();
});

test.each([360, 1280])("backups are shown with their moments at %i pixels", async (width) => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const { page, faults, url } = await open(3, width);
  await page.goto(`${url}#backups`);
  expect(await page.innerText("table.backups")).toMatch(
    /store payments\s+eu-west\s+old: no space left on device\s+2030-01-31T11:53:00Z\s+7 min/,
  );
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
  if (pictures !== undefined) await page.screenshot({ path: join(pictures, `saved-${width}.png`) });
  expect(faults).toEqual([]);
  await page.close();
});

test("the score, the map and the heat map say what they leave out", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const { page, url } = await open(40, 1280);
  await page.goto(url);
  expect(await page.innerText(".gap")).toContain("leaves out writes to eu-west");
  expect(await page.innerText(".score")).toMatch(/100 % in global .*not everything is checked/);
  expect(await page.innerText(".omitted")).toContain("unknown: region-1, region-2");
  await page.goto(`${url}#sessions`);
  expect(await page.innerText(".heat + .legend")).toContain("doors are not counted");
  await page.close();
});

test("events are filtered, ended ones say so, and the heat map counts clients", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const { page, url } = await open(7, 1280);
  const states = () => page.locator(".time-line li > :last-child").allInnerTexts();
  await page.goto(`${url}#events`);
  const overflowOfLongestKind = await page
    .locator(".time-line b")
    .first()
    .evaluate((kind) => {
      kind.textContent = "membership";
      return kind.scrollWidth - kind.clientWidth;
    });
  expect(overflowOfLongestKind).toBe(0);
  await page.selectOption("[aria-label=state]", "ended");
  await expect.poll(states).toEqual(["ended after 3.8 s", "ended after 7 min"]);
  await page.fill("[type=search]", "APAC cut");
  await expect.poll(states).toEqual(["ended after 7 min"]);
  await page.fill("[type=search]", "");
  await page.selectOption("[aria-label=state]", "");
  await page.selectOption("[aria-label=region]", "us-east");
  await expect.poll(states).toEqual([expect.stringMatching(/^ongoing/)]);
  await page.selectOption("[aria-label=kind]", "failover");
  await expect.poll(states).toEqual([]);

  await page.goto(`${url}#sessions`);
  expect(await page.innerText(".heat")).toMatch(/^apac 6[^]*apac-3\s+3[^]*us-east-1\s+down/);
  await page.close();
});

test("backends are shown with their authority, and only where there are some", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const section = "section:has(h2:text('Backends'))";
  const { page } = await open(7, 1280);
  const text = await page.innerText(section);
  expect(text).toMatch(/meridian\s+authority\s+2\s+connected/);
  expect(text).toMatch(/app\/\s+standby\s+2\s+away\s+12/);
  expect(text).toMatch(/switching to .* \(blocked: .* is away/);
  const { page: without } = await open(40, 1280);
  expect(await without.locator(section).count()).toBe(0);
  await Promise.all([page.close(), without.close()]);
});

/** The texts on the page that have the colour of a good verdict. */
function greenTexts(page: Page): Promise<readonly string[]> {
  return page.evaluate(`[...document.querySelectorAll("#page *")]
    .filter((it) => !it.closest(".legend") && it.childElementCount === 0)
    .filter((it) => ["color", "fill"].some((name) =>
      getComputedStyle(it)[name] === "rgb(18, 128, 92)"))
    .map((it) => it.closest("tr, g")?.firstElementChild.textContent ?? it.textContent)`);
}

test("a silent region is never green, and nothing is once the server is gone", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const fleet = fleetOf({ silent: "apac", silentMs: 60_000 });
  const served = await serveDashboard(optionsOf(fakePlatform(fleet)));
  let isOpen = true;
  onTestFinished(() => (isOpen ? served.close() : undefined));
  const page = await (browser as Browser).newPage();
  await page.goto(`${served.url}#sessions`);
  await page.waitForSelector("text=Not known: the sessions and clients of apac-1, apac-2, apac-3.");
  await page.goto(`${served.url}#replication`);
  await page.waitForSelector("tr:has(th:text-is('apac')) td.unknown:text('not known')");
  expect(await greenTexts(page)).not.toContain("apac");
  await page.goto(`${served.url}#overview`);
  await page.waitForSelector("code:text('meridian zone move /regions/apac --lost --yes')");
  expect(await greenTexts(page)).toContain("us-west");
  expect(await greenTexts(page)).not.toContain("apac");
  isOpen = false;
  await served.close();
  await page.waitForSelector("text=/Not updated since .*: the dashboard is not responding/");
  expect(await page.innerText("header p")).toBe("The state of the platform is not known.");
  expect(await greenTexts(page)).toEqual([]);
  await page.close();
});

test("a server that falls silent, with its stream open, outdates the page", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  // A clock that stands still makes every message like the last, so that none is sent.
  const served = await serveDashboard(
    optionsOf({ look: () => Promise.resolve(fleetOf()), nowMs: () => 0 }),
  );
  onTestFinished(() => served.close());
  const page = await (browser as Browser).newPage();
  await page.clock.install();
  await page.goto(served.url);
  await page.waitForSelector(".matrix");
  await page.clock.fastForward(10_000);
  expect(await page.innerText(".outdated .since")).toContain("the dashboard is not responding");
  await page.close();
});

test("a visitor logs in by the printed address or a token, and out", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const platform = fakePlatform(fleetOf());
  const valid = new Set(["ann"]);
  const tokens = {
    refusalOf: (token: string) => Promise.resolve(valid.has(token) ? undefined : "no <such> token"),
    platformOf: () => platform,
  };
  const locked = await serveDashboard({
    ...optionsOf(platform),
    login: { tokens },
    isReadOnly: true,
  });
  onTestFinished(() => locked.close());
  const page = await (browser as Browser).newPage({ viewport: { width: 1000, height: 600 } });
  const keep = async (name: string): Promise<void> => {
    if (pictures !== undefined) await page.screenshot({ path: join(pictures, `${name}.png`) });
  };
  const logIn = async (token: string): Promise<void> => {
    await page.fill("#token", token);
    await page.keyboard.press("Enter");
  };
  await page.goto(locked.url);
  await page.waitForSelector("nav >> text=read-only");
  expect([page.url(), await page.evaluate("document.cookie")]).toEqual([
    locked.url.split("?")[0],
    "",
  ]);
  await keep("logged-in");
  const other = await (browser as Browser).newPage();
  await other.goto(locked.url);
  await other.waitForSelector("main section");
  await page.click("text=Log out");
  await other.waitForSelector("#token");
  await other.close();
  await logIn("bob");
  expect(await page.innerText("[role=alert]")).toBe("no <such> token");
  await keep("login");
  await logIn("ann");
  await page.waitForSelector("main section");
  await page.close();
});

test("a region is killed by keyboard alone, after the page has said what comes of it", async () => {
  if (isMissing) return console.log(`skipped: ${why}`);
  const { page } = await open(7, 1280);
  await page.focus("text=apac >> xpath=self::button");
  await page.keyboard.press("Enter");
  await page.waitForSelector("dialog[open]");
  await page.keyboard.press("Escape");
  await page.waitForSelector("dialog", { state: "detached" });
  await page.keyboard.press("Enter");
  await page.focus("dialog button.destructive:has-text('Kill apac')");
  expect(await page.locator("dialog button").allInnerTexts()).toEqual(["Kill apac", "Close"]);
  await page.keyboard.press("Enter");
  await page.waitForSelector("text=apac is killed, one of 7 regions.");
  expect(done).toEqual([]);
  await page.focus("dialog .sure.destructive");
  await page.keyboard.press("Enter");
  await page.waitForSelector("text=Done.");
  expect(done).toEqual(["apac"]);
  await page.close();
});
