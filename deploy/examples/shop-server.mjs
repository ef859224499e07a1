/**
 * One region's HTTP server for the shop in `shop.mjs`. It takes orders, and ships them in the
 * background whenever it reaches the global tier. It has no login, so it listens only on loopback.
 *
 *   MERIDIAN_REGION=eu-west PORT=7480 node deploy/examples/shop-server.mjs
 *
 *   POST /stock/COUNT             opens the shop with that many teapots, once
 *   POST /orders/CUSTOMER/COUNT   takes an order
 *   GET  /orders                  counts the orders that wait in this region
 *   GET  /stock                   reads the exact stock
 *
 * `platform.mjs` says which variables select the platform.
 */
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { MeridianError } from "meridian";
import { connectNear } from "./platform.mjs";
import { Shop } from "./shop.mjs";

const port = Number(process.env["PORT"] ?? 7480);
const meridian = await connectNear();
const shop = new Shop(meridian, "shop");

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop.abort());

/** Returns the answer to a request, or undefined if the shop has no such route. */
async function answer(route) {
  if (route === "GET /stock") return `${await shop.stock("strict")} in stock`;
  if (route === "GET /orders") return `${await shop.orders.size()} waiting`;
  const [, stock] = /^POST \/stock\/(\d{1,9})$/.exec(route) ?? [];
  if (stock !== undefined) {
    await shop.open(Number(stock));
    return "open";
  }
  const [, customer, count] = /^POST \/orders\/(\w{1,64})\/([1-9]\d{0,8})$/.exec(route) ?? [];
  if (customer === undefined) return undefined;
  await shop.fillCart(customer, Number(count));
  return await shop.order(customer);
}

/** Returns the code of Meridian's error, and replaces a session that a long partition has ended. */
function recover(error) {
  if (!(error instanceof MeridianError)) throw error;
  if (error.code === "SESSION_EXPIRED") meridian.renew();
  return error.code;
}

async function respond({ method, url }, response) {
  try {
    const text = await answer(`${method} ${url}`);
    response.writeHead(text === undefined ? 404 : 200).end(`${text ?? "not found"}\n`);
  } catch (error) {
    response.writeHead(error.retryable ? 503 : 500).end(`${recover(error)}\n`);
  }
}

const server = createServer((request, response) => void respond(request, response));
server.listen(port, "127.0.0.1", () => {
  console.log(`the shop in ${meridian.region}: http://127.0.0.1:${port}`);
});

while (!stop.signal.aborted) {
  try {
    if ((await shop.orders.size()) > 0) console.log(`ship: ${await shop.ship(10_000)}`);
    else await sleep(500);
  } catch (error) {
    // The order stays in the queue.
    console.error(`cannot ship: ${recover(error)}`);
    await sleep(1_000);
  }
}
server.close();
await meridian.close();
