import { expect, test } from "vitest";

import { exposedListeners } from "../src/config/safety/exposure.ts";
import { isSafe } from "../src/config/token-schema.ts";

const local = ["127.0.0.1:7400", "127.1.2.3:7400", "localhost:7400", "[::1]:7400"];
const remote = ["127.example.net:7400", "localhost.example.net:7400", "[::1:2]:7400"];

test("a listener whose name only resembles loopback is open", () => {
  const isExposed = (listen: string) => exposedListeners({ listen, doors: {} }).length > 0;
  expect([...local, ...remote].filter(isExposed)).toEqual(remote);
});

test("issuer keys may use plain HTTP only if the URL's host is loopback", () => {
  const all = [...local, ...remote, "localhost:80@example.net"];
  expect(all.filter((address) => isSafe(`http://${address}/keys`))).toEqual(local);
});
