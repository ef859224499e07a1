import { expect, test } from "vitest";
import { Redirects } from "../../src/sessions/redirects.ts";
import type { Refusal } from "../../src/refusal.ts";
import { randomOf, VirtualClock } from "../harness/index.ts";

const refusal: Refusal = { code: "NOT_LEADER", message: "no leader" };

class Client {
  closed = false;
  opened = false;
  refusal: Refusal | undefined;

  held = 0;

  keepWaiting(): void {
    this.held += 1;
  }

  farewell(given: Refusal): void {
    this.refusal = given;
    this.closed = true;
  }
}

/** A node that may or may not have a leader, and that counts how often it checks on a client. */
class Node {
  readonly time = new VirtualClock();
  hasLeader = true;
  looks = 0;
  readonly redirects = new Redirects(this.time as never, randomOf(1));

  come(count: number): readonly Client[] {
    const clients = Array.from({ length: count }, () => new Client());
    for (const client of clients) this.#open(client);
    return clients;
  }

  #open(client: Client): void {
    this.looks += 1;
    if (this.hasLeader) client.opened = true;
    else this.redirects.refuse(client, refusal, 6_000, () => this.#open(client));
  }
}

test("a few clients are redirected at once; most of a crowd wait, and come back late", async () => {
  const node = new Node();
  node.hasLeader = false;
  const [single] = node.come(1);
  await node.time.run(2);
  expect(single?.refusal).toEqual(refusal);
  const crowd = node.come(3_000);
  await node.time.run(200);
  expect(crowd.filter(({ closed }) => closed).length).toBeLessThan(200);
  await node.time.run(1_500);
  // Waiting clients are notified before they would give up on the node.
  expect(crowd.every(({ closed, held }) => closed || held > 0)).toBe(true);
  await node.time.run(3_000);
  expect(crowd.every(({ closed }) => closed)).toBe(true);
  const delaysMs = crowd.map((client) => client.refusal?.retryAfterMs ?? 0);
  const inFirstSecond = delaysMs.filter((delayMs) => delayMs < 1_000).length;
  expect(inFirstSecond).toBeLessThan(1_500);
  expect(Math.max(...delaysMs)).toBeGreaterThan(3_000);
});

test("waiting streams are opened as soon as there is a leader", async () => {
  const node = new Node();
  node.hasLeader = false;
  const crowd = node.come(1_000);
  await node.time.run(500);
  node.hasLeader = true;
  await node.time.run(1_500);
  const opened = crowd.filter((client) => client.opened).length;
  const refused = crowd.filter((client) => client.refusal !== undefined).length;
  expect(opened + refused).toBe(1_000);
  expect(opened).toBeGreaterThan(800);
});

test("the clients of a crowd of any size come back at different times", async () => {
  const node = new Node();
  node.hasLeader = false;
  const crowd = node.come(6_100);
  await node.time.run(5_000);
  expect(crowd.every(({ closed }) => closed)).toBe(true);
  expect(new Set(crowd.map((client) => client.refusal?.retryAfterMs)).size).toBeGreaterThan(500);
});

test("a client that has left is not tried again, and nothing is left after the end", async () => {
  const node = new Node();
  node.hasLeader = false;
  for (const client of node.come(200)) client.closed = true;
  await node.time.run(2_000);
  expect(node.looks).toBe(200);
  node.come(200);
  node.redirects.stop();
  expect(node.time.pending).toBe(0);
});
