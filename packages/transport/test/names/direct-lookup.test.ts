import type { Resolver } from "node:dns/promises";
import { expect, test } from "vitest";
import { lookUpDirectly, type ResolverSettings } from "../../src/names/direct-lookup.ts";

const pod: ResolverSettings = {
  resolvConf: "search old.test\nsearch a.test b.test\n# search c.test\noptions rotate ndots:5\n",
  nsswitchConf: "passwd: files\nhosts:   files dns myhostname\n",
  hosts: "127.0.0.1 localhost # n.eu\n",
  hostname: "pod",
  environment: {},
};

/** The name whose address is taken. Every name has one, unless `codes` gives its error. */
function taken(host: string, settings: Partial<ResolverSettings>, codes: readonly string[] = []) {
  const left = [...codes];
  const fail = (code: string) => Promise.reject(Object.assign(new Error(code), { code }));
  const servers = {
    resolve4: (name: string) => (left.length > 0 ? fail(left.shift()!) : Promise.resolve([name])),
    resolve6: () => fail("ENODATA"),
  } as unknown as Resolver;
  return lookUpDirectly(host, { ...pod, ...settings }, servers).then(String, () => "none");
}

test.each([
  [[], "n.eu.a.test"],
  [["ENOTFOUND"], "n.eu.b.test"],
  [["ENOTFOUND", "ENODATA"], "n.eu"],
  [["ETIMEOUT"], "none"],
  [["ENOTFOUND", "ESERVFAIL"], "none"],
])("a later name counts only if the earlier ones are absent: %j", async (codes, name) => {
  expect(await taken("n.eu", {}, codes)).toBe(name);
});

test.each([
  ["n.eu.", {}, "n.eu."],
  ["a.b.c.d.e", {}, "a.b.c.d.e.a.test"],
  ["a.b.c.d.e.f", {}, "a.b.c.d.e.f"],
  ["n.eu", { resolvConf: "search a.test", nsswitchConf: "" }, "n.eu"],
  ["n", { resolvConf: "domain a.test" }, "n.a.test"],
  ["n", { resolvConf: "" }, "none"],
  ["n.eu", { resolvConf: "options ndots:2", hostname: "pod.a.test" }, "none"],
  ["n.EU", { hosts: "10.0.0.1 other\tN.eu" }, "none"],
  ["n.eu", { nsswitchConf: "hosts: files ldap dns" }, "none"],
  ["n.eu", { nsswitchConf: "hosts: files" }, "none"],
  ["n.eu", { environment: { LOCALDOMAIN: "c.test" } }, "none"],
])("%s means what it does to the system, or is left to it: %j", async (host, settings, name) => {
  expect(await taken(host, settings)).toBe(name);
});
