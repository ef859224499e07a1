import { expect, test } from "vitest";
import { unmatchedCallerRegion, unmatchedIdentity, unmatchedVerb } from "../../src/index.ts";

const inRules = { wildcards: true, platform: "shop", regions: ["eu-west", "us-west"] };

test.each([
  "anyone",
  "meridian://shop/any/client/web",
  "meridian://*/eu-*/*/web-*",
  "user:ann@example.org",
  "group:ops",
  "etcd:root",
  "sasl:kafka",
  "sasl:HOST$@SHOP",
  "digest:ann:zBPRl2/pW7o2OCrBnCBqCcRYUNk=",
  "x509:CN=web,O=Shop",
  "ip:10.0.*",
  "ip:fd00::1",
  "role:admin",
])("a rule may name %s", (identity) => {
  expect(unmatchedIdentity(identity, inRules)).toBeUndefined();
});

test.each([
  ["web", "is not a valid identity"],
  ["users:ann", "is not a valid identity"],
  ["user:ann,user:bob", "several identities"],
  ["user:{name}", "placeholder"],
  ["user:$NAME", "placeholder"],
  ["meridian://shop/eu-west/web", "use meridian://PLATFORM/REGION/ROLE/NAME"],
  ["meridian://shopp/*/client/web", "this platform is shop"],
  ["meridian://shop/eu-wset/client/web", "there is no region eu-wset"],
  ["meridian://shop/ap-*/client/web", "there is no region"],
  ["meridian://shop/*/clients/web", "the roles are node, admin, client"],
  ["meridian://shop/*/client/Web", "no name in a certificate"],
  ["digest:ann:secret", "SHA-1"],
  ["x509:web", "x509:CN=web"],
  ["ip:10.0.0.0/8", "a network"],
  ["ip:localhost", "no IP address"],
  ["ip:fd00:0:0:0:0:0:0:1", "write it as ip:fd00::1"],
  ["role:client", "role:admin"],
])("%s matches no caller", (identity, advice) => {
  expect(unmatchedIdentity(identity, inRules)).toContain(advice);
});

test("a list of exact names takes neither a wildcard nor another kind", () => {
  const scope = { kinds: ["name", "meridian"], wildcards: false } as const;
  expect(unmatchedIdentity("Web Shop", scope)).toBeUndefined();
  expect(unmatchedIdentity("meridian://shop/any/client/web", scope)).toBeUndefined();
  expect(unmatchedIdentity("web-*", scope)).toContain("no wildcard");
  expect(unmatchedIdentity("user:ann", scope)).toContain("is not a valid identity");
});

test("a certificate's region is one of the platform, or any", () => {
  expect(unmatchedCallerRegion("any", ["eu"])).toBeUndefined();
  expect(unmatchedCallerRegion("us", ["eu"])).toContain("there is no region us");
  expect(unmatchedCallerRegion("us", undefined)).toBeUndefined();
  expect(unmatchedCallerRegion("US", undefined)).toContain("lowercase");
});

test("a verb is one of the list", () => {
  expect(unmatchedVerb("read")).toBeUndefined();
  expect(unmatchedVerb("get")).toContain('unknown verb "get"');
});
