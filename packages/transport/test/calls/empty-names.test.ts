import { AdminService, LocalPlatformService, type Method } from "@meridian/wire";
import { expect, test } from "vitest";

import { adminCalls, platformCalls } from "../../src/calls/admin-calls.ts";

/** Stands for every handler, at any depth. */
const handlers: unknown = new Proxy(() => ({}), { get: () => handlers });
const calls = [...adminCalls(handlers as never), ...platformCalls(handlers as never)];
const { followEvents: _stream, ...unary } = AdminService;
const methods = Object.entries({ ...unary, ...LocalPlatformService }) as [
  string,
  Method<object, unknown>,
][];

async function outcome(method: Method<object, unknown>, request: object): Promise<unknown> {
  const call = calls.find(({ path }) => path === method.path);
  const answer = call?.answer(method.request.encode(request), 1 << 20, {} as never);
  return await answer?.then(() => "served", String);
}

/** The text fields of all requests in which `value` reaches the handler. */
async function accepting(value: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const [name, method] of methods) {
    const defaults = Object.entries(method.request.decode(new Uint8Array()));
    const fields = defaults.filter(([, it]) => it === "").map(([field]) => field);
    const valid = Object.fromEntries(fields.map((field) => [field, "a"]));
    expect(await outcome(method, valid)).toBe("served");
    for (const field of fields) {
      const told = await outcome(method, { ...valid, [field]: value });
      if (told === "served") found.push(`${name}.${field}`);
      expect(told).toMatch(new RegExp(`^served$|BAD_ARGUMENTS. ${field} is empty`));
    }
  }
  return found.sort();
}

test("an operator's request may leave out only the fields that have a default", async () => {
  expect(await accepting("")).toEqual([
    "changeAuthority.hold",
    "changeAuthority.root",
    "changeAuthority.to",
    "createHome.home",
    "delay.to",
    "forgetBackup.location",
    "getAccessRules.path",
    "grantAccess.role",
    "heal.region",
    "holdLeadership.group",
    "listHomes.after",
    "listHomes.home",
    "listJournal.after",
    "listJournal.id",
    "listJournal.path",
    "listProvisionalWrites.after",
    "listProvisionalWrites.id",
    "moveHome.home",
    "moveZone.to",
    "partition.from",
    "planStoreRemoval.storeId",
    "removeStore.storeId",
    "restoreStore.storeId",
    "revokeAccess.role",
    "revokeCertificate.reason",
    "setLogLevel.level",
    "stores.name",
    "transferLeadership.node",
    "transferLeadership.region",
    "zones.path",
  ]);
});

test.each([" ", ","])("no field of an operator's request takes %j", async (blank) => {
  expect(await accepting(blank)).toEqual([]);
});

test.each([
  ["zone.residency[0]", AdminService.putZone, { zone: { prefix: "/a", residency: [""] } }],
  ["zone.replicate[0]", AdminService.planZone, { zone: { prefix: "/a", replicate: [""] } }],
  ["store.allow[1]", AdminService.createStore, { store: { name: "a", allow: ["web", " "] } }],
  ["remove[0]", AdminService.changeMembers, { remove: [""] }],
])("an empty item is refused: %s", async (path, method, request) => {
  expect(await outcome(method, request)).toContain(`${path} is empty`);
});
