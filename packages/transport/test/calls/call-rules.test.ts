import * as wire from "@meridian/wire";
import { expect, test } from "vitest";
import { methodRules, ruleOfMethod } from "../../src/calls/method-rules.ts";
import { isWrite, requestRules, ruleOfRequest } from "../../src/calls/request-rules.ts";
import { managementMethods } from "../../src/service.ts";

const methods = Object.entries(methodRules).flatMap(([service, rows]) => {
  const generated = (wire as Record<string, unknown>)[service] as Record<string, { path: string }>;
  return Object.entries(generated).map(([name, { path }]) => {
    return { name, path, rule: (rows as Record<string, unknown>)[name] };
  });
});

test("each generated method is found by its path", () => {
  const services = Object.keys(wire).filter((name) => name.endsWith("Service"));
  expect(new Set(Object.keys(methodRules))).toEqual(new Set(services));
  expect(methods.filter(({ path, rule }) => ruleOfMethod(path) !== rule)).toEqual([]);
});

test("a call without an effect may be resent, and one entry is the leader's to confirm", () => {
  const rules = [...methods.map(({ path }) => ruleOfMethod(path)), ...Object.values(requestRules)];
  const resends = rules.filter(({ effect }) => effect === "none").map(({ resend }) => resend);
  const proofs = rules.filter(({ effect }) => effect === "entry").map(({ proof }) => proof);
  expect([new Set(resends), new Set(proofs)]).toEqual([new Set(["freely"]), new Set(["leader"])]);
});

test("a client may call only the methods that observe, or that use its own permissions", () => {
  const open = methods
    .filter(({ path }) => /\.(Admin|LocalPlatform|Peer)\//.test(path))
    .filter(({ path }) => ruleOfMethod(path).role === "client");
  const ofTree = new Set<string>(managementMethods);
  const names = open.map(({ name }) => name);
  expect(names.filter((name) => !ofTree.has(name)).join(" ")).toBe(
    "status topology quotas zones sessions members doors stores events usage " +
      "platformStatus followEvents",
  );
  expect(managementMethods.filter((name) => !names.includes(name)).join(" ")).toBe(
    "revokeCertificate reinstateCertificate issueToken listTokens revokeToken",
  );
  for (const { role } of Object.values(methodRules.PeerService)) expect(role).toBe("node");
});

test.each(Object.entries(requestRules))("`isWrite` agrees with the row of %s", (kind, rule) => {
  const request = wire.Request.decode(wire.Request.encode({ [kind]: {} }));
  expect(ruleOfRequest(request)).toBe(rule);
  const isOnStream = rule.carrier === "stream" || rule.carrier === "both";
  expect(isWrite(request)).toBe(rule.resend === "once-proved" && isOnStream);
});
