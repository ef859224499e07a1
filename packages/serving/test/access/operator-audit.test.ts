import type { AdminHandlers, Caller } from "@meridian/transport";
import { AccessRules } from "@meridian/tree";
import { AdminService, MeridianError } from "@meridian/wire";
import { expect, test, vi } from "vitest";
import { operatorCalls } from "../../src/access/operator-calls.ts";
import { type OperatorAudit, withOperatorRules } from "../../src/access/operator-rules.ts";

type Name = keyof typeof AdminService;
type Handler = (request: object, caller: Caller) => unknown;

const caller = { address: "127.0.0.1:1", identities: ["ann"] } as unknown as Caller;
const reads =
  "status topology quotas usage doors audit members " +
  "zones planZone stores measureStore sessions events " +
  "platformStatus followEvents listQuotas getAccessRules testAccess listRevocations listTokens " +
  "listHomes getHome listJournal listProvisionalWrites diagnostics";
/** An agent calls it every minute, which would push other records out. */
const routine = "reportBackup";

/** Calls a method, and returns what was audited. */
async function auditOf(name: Name, handler: Handler, rules?: AccessRules) {
  const keys: readonly string[] = operatorCalls[name].at ?? [name];
  const admin = keys.reduceRight<object>((inner, key) => ({ [key]: inner }), handler);
  const audit = vi.fn<OperatorAudit>();
  const ruled = withOperatorRules(admin as AdminHandlers, () => rules, audit);
  const call = keys.reduce<object>(
    (outer, key) => Reflect.get(outer, key) as object,
    ruled,
  ) as Handler;
  await Promise.allSettled([Promise.resolve().then(() => call({ prefix: "/z" }, caller))]);
  return audit.mock.calls;
}

test.each(Object.keys(AdminService) as Name[])(
  "%s is audited unless it only reads or reports",
  async (action) => {
    const expected = [...reads.split(" "), routine].includes(action)
      ? []
      : [[{ action, isRefused: false }, caller]];
    expect(await auditOf(action, () => ({}))).toMatchObject(expected);
  },
);

test("a record names its subject", async () => {
  expect(await auditOf("moveZone", () => ({}))).toMatchObject([[{ path: "/z" }, caller]]);
});

test("a call that is refused or fails is not recorded as done", async () => {
  const refused = await auditOf("standForElection", () => ({}), new AccessRules(undefined));
  expect(refused).toMatchObject([[{ isRefused: true }, caller]]);
  const invalid = new MeridianError("BAD_ARGUMENTS", "no such group");
  expect(await auditOf("standForElection", () => Promise.reject(invalid))).toEqual([]);
});

test.each([
  new MeridianError("DEADLINE", "the caller has left"),
  new MeridianError("NOT_LEADER", "the leader stepped down after its proposal"),
  new Error("the disk failed"),
])("a call that may have taken effect is recorded after %s", async (error) => {
  const records = await auditOf("holdLeadership", () => Promise.reject(error));
  expect(records).toMatchObject([[{ isRefused: false, reason: "outcome unknown" }, caller]]);
});

test("rules beyond their grace period admit only the admin role", () => {
  const admin = { doors: () => "served" } as unknown as AdminHandlers;
  const none = () => undefined;
  const outdated = () => ({ code: "PERMISSION_DENIED", message: "beyond graceMs" }) as const;
  const ruled = withOperatorRules(admin, none, none, none, outdated);
  const as = (...identities: string[]) => (ruled.doors as Handler)({}, { ...caller, identities });
  expect(() => as("user:ci")).toThrow("graceMs");
  expect(as("meridian://shop/any/admin/ann")).toBe("served");
});
