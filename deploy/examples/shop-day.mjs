/**
 * A day of the shop in `shop.mjs`, on which apac is cut off and returns. It prints what each call
 * answers. It needs the local platform of `npm start`.
 *
 *   node deploy/examples/shop-day.mjs
 */
import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { connectNear } from "./platform.mjs";
import { Shop } from "./shop.mjs";

// `--no` keeps npx from downloading a package if this one is not installed.
const chaos = (...args) => {
  return promisify(execFile)("npx", ["--no", "--", "meridian", "chaos", ...args]);
};
const codeOf = (error) => error.code ?? Promise.reject(error);

/** Prints the answer to a call, or the code of its error. */
async function show(shop, what, call) {
  console.log(`  ${shop.meridian.region.padEnd(8)} ${what.padEnd(16)} ${await call.catch(codeOf)}`);
}

async function visit(shop, customer, count) {
  await show(shop, "view", shop.view());
  await show(shop, "fill a cart", shop.fillCart(customer, count));
  await show(shop, "order", shop.order(customer));
}

/** Waits up to a minute until a call gives this answer, or fails with this code. */
async function until(call, answer) {
  for (const endMs = Date.now() + 60_000; Date.now() < endMs; await sleep(200)) {
    if ((await call().catch(codeOf)) === answer) return;
  }
  throw new Error(`no answer was ${answer}`);
}

/** Ships an order, with a new session if a long partition has ended the client's. */
async function ship(shop) {
  try {
    return await shop.ship(30_000);
  } catch (error) {
    if (error.code !== "SESSION_EXPIRED") throw error;
    shop.meridian.renew();
    return await shop.ship(30_000);
  }
}

/** A client refuses calls until it has reconnected, and may lose its session meanwhile. */
async function shipAfterOutage(shop) {
  for (const endMs = Date.now() + 60_000; ; await sleep(200)) {
    try {
      return await shop.ship(30_000);
    } catch (error) {
      if (error.code === "SESSION_EXPIRED") shop.meridian.renew();
      else if (!error.retryable) throw error;
      if (Date.now() > endMs) throw error;
    }
  }
}

const name = `shop-${Date.now()}`;
const clients = await Promise.all(["us-west", "eu-west", "apac"].map((it) => connectNear(it)));
const shops = clients.map((meridian) => new Shop(meridian, name));
const [us, eu, apac] = shops;
try {
  console.log("All regions are connected, and there are 10 teapots.");
  await us.open(10);
  await visit(apac, "ai", 1);
  await show(apac, "ship", apac.ship(30_000));
  await until(() => apac.stock("regional"), 9);

  console.log("apac is cut off.");
  await chaos("partition", "apac");
  await until(() => apac.stock("strict"), "GLOBAL_UNAVAILABLE");
  await visit(us, "bob", 4);
  await show(us, "ship", us.ship(30_000));
  await visit(eu, "chloe", 2);
  await show(eu, "ship", eu.ship(30_000));
  await visit(apac, "dev", 3);
  await visit(apac, "emi", 1);
  await show(apac, "regional stock", apac.stock("regional"));
  await show(apac, "strict stock", apac.stock("strict"));
  await show(apac, "ship", ship(apac));

  console.log("apac is back.");
  await chaos("heal");
  await show(apac, "ship", shipAfterOutage(apac));
  await show(apac, "ship", shipAfterOutage(apac));

  console.log("The totals, in each region:");
  for (const shop of shops) {
    await until(() => shop.views.get(), 5);
    const totals = [await shop.views.get(), await shop.sold(), await shop.stock("strict")];
    await show(shop, "views/sold/stock", Promise.resolve(totals.join("/")));
  }
} finally {
  await chaos("heal");
  await Promise.all(clients.map((meridian) => meridian.close()));
}
