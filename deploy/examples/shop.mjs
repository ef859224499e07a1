/**
 * One region's part of a shop. Each kind of data is in the zone that suits it, so the shop takes
 * orders also while its region is cut off, and never sells more than it has. `meridian help shop`
 * explains it. `shop-day.mjs` runs it in three regions, and `shop-server.mjs` serves it over HTTP.
 */
export class Shop {
  /** `name` keeps the data of several shops apart. */
  constructor(meridian, name) {
    this.meridian = meridian;
    this.home = `/regions/${meridian.region}/${name}`;
    this.stockPath = `/global/${name}/stock`;
    this.soldPath = `/global/${name}/sold`;
    this.warehouse = meridian.lock(`/global/${name}/warehouse`);
    this.views = meridian.counter(`/shared/${name}/views`);
    this.orders = meridian.queue(`${this.home}/orders`);
  }

  /** Creates the stock, once for the whole shop. */
  async open(count) {
    await this.meridian.create(this.stockPath, `${count}`, { parents: true });
    await this.meridian.create(this.soldPath);
  }

  /** Counts a visit. Every region does so alone, and the counts are merged. */
  async view() {
    return (await this.views.increment({ withReceipt: true })).kind;
  }

  /** Puts teapots into a customer's cart, which lives in the customer's region. */
  async fillCart(customer, count) {
    const cart = this.meridian.replicatedMap(`${this.home}/carts/${customer}`);
    return (await cart.set("teapots", count, { withReceipt: true })).kind;
  }

  /** Turns a cart into an order, which waits in this region's queue. */
  async order(customer) {
    const cart = this.meridian.replicatedMap(`${this.home}/carts/${customer}`);
    const count = await cart.get("teapots", { consistency: "strict" });
    await this.orders.offer(JSON.stringify({ customer, count }));
    return "queued";
  }

  /** Reads the stock: exactly with `strict`, or from the region's mirror with `regional`. */
  async stock(consistency) {
    return Number((await this.meridian.get(this.stockPath, { consistency })).text);
  }

  /** Ships this region's next order, if the stock allows it. An order that fails stays queued. */
  async ship(deadlineMs) {
    const held = await this.warehouse.acquire({ deadlineMs });
    try {
      for await (const item of this.orders.consume({ signal: AbortSignal.timeout(deadlineMs) })) {
        const outcome = await this.#sell(JSON.parse(item.text), held);
        await item.ack();
        return outcome;
      }
      return "no order";
    } finally {
      await held.release();
    }
  }

  async #sell({ customer, count }, held) {
    const sale = `${this.soldPath}/${customer}`;
    const left = (await this.stock("strict")) - count;
    // A queue can deliver an order again, so the record of its sale makes the work safe to repeat.
    const isSold = (await this.meridian.exists(sale)).exists;
    if (!isSold && left >= 0) {
      await this.meridian.multi([
        held.check,
        { kind: "create", path: sale, data: `${count}` },
        { kind: "set", path: this.stockPath, data: `${left}` },
      ]);
    }
    return isSold || left >= 0 ? `${count} to ${customer}` : `sold out for ${customer}`;
  }

  /** The number of teapots that all regions have sold. */
  async sold() {
    const { children } = await this.meridian.children(this.soldPath, { withData: true });
    return children.reduce((sum, { data }) => sum + Number(Buffer.from(data).toString()), 0);
  }
}
