import { Socket } from "node:net";
import { admitAll } from "@meridian/transport";
import { expect, test } from "vitest";
import { DoorFacts } from "../../src/zookeeper/door-facts.ts";
import { FourLetterWords } from "../../src/zookeeper/four-letter-words.ts";
import { Traffic } from "../../src/zookeeper/traffic.ts";

test("monitoring words list no clients or paths for a caller that may not inspect", async () => {
  const caller = { socket: new Socket(), flow: admitAll.flow({ address: "", identities: [] }) };
  let isOpen = true;
  const status = () => Promise.reject(new Error("not asked"));
  const place = { host: "127.0.0.1", port: 2181, root: "/", status, mayInspect: () => isOpen };
  const words = new FourLetterWords(new DoorFacts(new Set(), new Traffic(), place));
  expect(await words.answer("wchp", caller)).toBe("");
  isOpen = false;
  for (const word of ["cons", "dump", "wchp", "wchc"]) {
    expect(await words.answer(word, caller)).toMatch(
      /not executed because it is not in the whitelist/,
    );
  }
  expect(await words.answer("wchs", caller)).toContain("0 connections watching 0 paths");
});
