import { expect, test } from "vitest";
import { FakeFleet } from "../fakes/fake-fleet.ts";

test("a list tells why a region has left entries out", async () => {
  const fleet = new FakeFleet();
  const client = await fleet.client();
  for (const server of fleet.servers.values()) {
    server.script = ({ losses, receipts }) => {
      if (losses !== undefined) return { losses: { omitted: ["residency"] } };
      return receipts === undefined ? undefined : { receipts: { omitted: ["dropped"] } };
    };
  }
  const told: string[] = [];
  const options = { region: "apac", onOmitted: (...facts: string[]) => void told.push(...facts) };
  await fleet.runtime.until(client.journal.list(options));
  await fleet.runtime.until(client.receipts(options));
  expect(told).toEqual(["apac", "residency", "apac", "dropped"]);
  const lists = await fleet.runtime.until(Promise.all([client.journal.list(), client.receipts()]));
  for (const list of lists) expect(list.partial).toContain("apac");
});

test("a list that leaves a region out names it", async () => {
  const fleet = new FakeFleet();
  const client = await fleet.client();
  for (const server of fleet.servers.values()) {
    server.script = ({ losses, receipts }) => {
      if (losses !== undefined) return { losses: { losses: [] } };
      return receipts === undefined ? undefined : { receipts: { receipts: [] } };
    };
    if (server.place.region === "apac") server.kill();
  }
  const unanswered: string[] = [];
  const onUnanswered = (region: string): void => void unanswered.push(region);
  await fleet.runtime.until(client.journal.list({ onUnanswered }));
  await fleet.runtime.until(client.receipts({ onUnanswered }));
  expect(unanswered).toEqual(["apac", "apac"]);
  const lists = await fleet.runtime.until(Promise.all([client.journal.list(), client.receipts()]));
  expect(lists.map(({ partial }) => partial)).toEqual([["apac"], ["apac"]]);
});
