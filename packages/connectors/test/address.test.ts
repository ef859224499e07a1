import { expect, test } from "vitest";

import { parseRecordedSource, parseSource } from "../src/address.ts";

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

test.each(["zookeeper", "etcd", "consul"])("a server of %s is not taken for a path", (kind) => {
  const meant = `did you mean ${kind}://a:2181,b:2181/app?`;
  for (const list of [
    "a:2181/app,b:2181/app",
    "a:2181/app, b:2181/app/",
    "a:2181/app;b:2181/app",
    "a:2181/app b:2181/app",
    "a:2181/app,b:2181",
    "a:2181;b:2181/app",
    `a:2181/app,${kind}://b:2181/app`,
    `a:2181,${kind}://b:2181/app`,
  ]) {
    expect(() => parseSource(`${kind}://${list}`)).toThrow(meant);
  }
  expect(() => parseSource(`${kind}://a/app,b/app`)).toThrow(`did you mean ${kind}://a,b/app?`);
  expect(() => parseSource(`${kind}://a:2181/,b:2181/`)).toThrow("://a:2181,b:2181/?");
  expect(() => parseSource(`${kind}://a:2181/x,b:2181/y`)).toThrow("the same for all servers");
  expect(parseSource(`${kind}://a:1, b:2/app`).servers[1]).toEqual({ host: "b", port: 2 });
});

test.each(["/a,b", "/ou=x,dc=y/z", "/two words/a;b", "/a,b:c", "/host:2181"])(
  "the path %s stays a path",
  (part) => {
    expect(parseSource(`etcd://a:1,b:2${part}`).part).toBe(part);
  },
);

test("an address that an earlier release recorded is read as that release read it", () => {
  expect(parseRecordedSource("etcd://a:2379/x,b:2379/x").part).toBe("/x,b:2379/x");
});

test.each(["10.0.0.8:2379", "http://a", "etcd://", "etcd://a:1,,b", "etcd://a:70000", "zk://a"])(
  "%s is no source, and the message shows the form",
  (text) => {
    expect(() => parseSource(text)).toThrow(`zookeeper://HOST:PORT,…/CHROOT`);
  },
);

test("a query is not taken for a part of Consul's prefix", () => {
  expect(() => parseSource("consul://10.0.0.6/app/?dc=dc2")).toThrow("has a query");
  expect(parseSource("consul://10.0.0.6/why?/").part).toBe("/why?/");
});
