import { expect, test } from "vitest";

import { parseSource } from "../src/address.ts";

test("a source is written as its own clients write it", () => {
  const servers = [
    { host: "zk1", port: 2181 },
    { host: "::1", port: 2182 },
  ];
  expect(parseSource("zookeeper://zk1,[::1]:2182/app/")).toEqual({
    kind: "zookeeper",
    servers,
    part: "/app",
  });
  const [host, port] = ["10.0.0.8", 2379];
  expect(parseSource("etcd://10.0.0.8/registry/")).toEqual({
    kind: "etcd",
    servers: [{ host, port }],
    part: "/registry/",
  });
  expect(parseSource("etcd://10.0.0.8/").part).toBe("");
});

test.each(["10.0.0.8:2379", "http://a", "etcd://", "etcd://a:1,,b", "etcd://a:70000", "zk://a"])(
  "%s is no source, and the message shows the form",
  (text) => {
    expect(() => parseSource(text)).toThrow(`zookeeper://HOST:PORT,…/CHROOT`);
  },
);
