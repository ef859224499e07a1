/** `meridian dashboard` in a real browser, while a platform grows from 0 to 3 and 100 stores. */
import { existsSync } from "node:fs";
import { join } from "node:path";

import { openChannel } from "@meridian/transport";
import { chromium, type Page } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";

import { base64, Gateway } from "../stores/gateway.ts";
import { StorePlatform, threeNodes } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";
import { RunningCommand } from "../support/running-command.ts";

const executablePath = "/usr/bin/chromium";
/** If set, the directory in which to save screenshots. */
const pictures = process.env["MERIDIAN_PICTURES"];
const put = (key: string, bytes: number) => ({
  key: base64(key),
  value: base64("x".repeat(bytes)),
});

test("the dashboard follows real stores, their clients and their alarms", async (context) => {
  context.skip(!existsSync(executablePath), `needs ${executablePath}: install chromium`);
  await using platform = await StorePlatform.start(threeNodes);
  const args = ["dashboard", "--no-open", "--read-only", "--listen", "127.0.0.1:0"];
  await using dashboard = new RunningCommand(args, {
    MERIDIAN_ENDPOINTS: platform.endpoints.join(),
  });
  const url = await until("the dashboard has printed its address", 30_000, () => {
    return /is at (http[^\s;]+)/.exec(dashboard.stderr)?.[1];
  });
  await using browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.goto(url);
  await page.waitForSelector("header.good >> text=every cluster accepts writes");
  expect(await page.locator("table.stores").count()).toBe(0);
  await keep(page, "0-overview");

  const payments = await platform.create("payments", "etcd", "--quota", "1MiB");
  const vault = await platform.create("vault", "etcd");
  await platform.create("kafka", "zookeeper");
  const [full, busy] = [new Gateway(payments("eu-global-1")), new Gateway(vault("us-global-1"))];
  await page.waitForSelector("header.good >> text=all 3 stores are healthy");
  await page.click("table.stores a:text-is('vault')");
  await until("the store's writes are charted", 120_000, async () => {
    await busy.must("kv/put", put("a", 1_000));
    await busy.must("kv/range", { key: base64("a") });
    return parseFloat(await page.innerText(".legend li:has-text('writes') b")) > 1 || undefined;
  });
  await page.waitForSelector("table.clients a:text-is('us-global-1')");
  expect(await page.innerText(".endpoints code")).toContain(vault("ap-global-1"));
  await page.waitForSelector(".time-line >> text=created");
  await keep(page, "3-store-healthy");
  await page.goto(`${url}#overview`);
  await page.waitForSelector(".matrix");
  await keep(page, "3-overview-healthy");

  for (let at = 0; (await full.call("kv/put", put(`k${at}`, 50_000))).message === undefined;) at++;
  await page.waitForSelector("header.bad >> text=has an alarm");
  await page.waitForSelector("tr:has(a:text-is('vault')) .good");
  expect((await page.innerText("#page")).split("store payments is full")).toHaveLength(2);
  await keep(page, "3-overview-alarm");
  await page.click(".problems a:text-is('payments')");
  await page.waitForSelector(".banner.bad:has-text('full')");
  await page.waitForSelector("canvas");
  await keep(page, "3-store-alarm");

  const channel = openChannel(platform.endpoints[0] ?? "");
  onTestFinished(() => channel.close());
  for (let at = 4; at <= 100; at += 1)
    await channel.admin("createStore", { store: { name: `team-${at}`, protocol: "etcd" } });
  await page.goto(`${url}#overview`);
  await page.waitForSelector(".more:has-text('92 more, all ok')");
  await keep(page, "100-overview");
  await page.click(".more a");
  await page.waitForSelector("table.stores th:has-text('port')");
  expect(await page.locator("table.stores tbody tr").count()).toBe(100);
  await keep(page, "100-stores");
});

/** Checks that the page fits a wide and a narrow window, and saves both pictures. */
async function keep(page: Page, name: string): Promise<void> {
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    const widthOf = () => page.evaluate("document.documentElement.scrollWidth");
    await expect.poll(widthOf, { timeout: 30_000 }).toBe(width);
    if (pictures === undefined) continue;
    await page.screenshot({ path: join(pictures, `${name}-${width}.png`), fullPage: true });
  }
}
