import { type Meridian, MeridianError } from "@meridian/client";
import { authenticationIn } from "@meridian/tree";
import { expect, test } from "vitest";

import { closingRoots } from "../src/restore/authentication.ts";

test.each([
  [{ enabled: true, closesRoot: true }, "root"],
  [{ enabled: false }, "root"],
  [undefined, "root"],
  [{ enabled: true }, "doors"],
])("users of an earlier release that replace %j guard the %s", async (present, guarded) => {
  const get = () =>
    present === undefined
      ? Promise.reject(new MeridianError("NO_NODE", "there are no users"))
      : Promise.resolve({ data: Buffer.from(JSON.stringify(present)) });
  const saved = { path: "/etcd/%!accounts", data: btoa('{"enabled":true}') };
  const [users] = await closingRoots({ get } as unknown as Meridian, [saved]);
  expect(authenticationIn(Buffer.from(users?.data ?? "", "base64"))).toBe(guarded);
});
