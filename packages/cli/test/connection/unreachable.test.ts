import { MeridianError } from "@meridian/wire";
import { beforeEach, expect, test, vi } from "vitest";

import * as certificates from "../../src/connection/certificates.ts";
import { askFirst } from "../../src/fleet/fleet.ts";

// A mocked module would stay in the imports that this file shares with others.
beforeEach(() => {
  const open = () => ({ close: () => {} }) as never;
  const opener = vi.spyOn(certificates, "channelOpener").mockResolvedValue(open);
  return () => opener.mockRestore();
});

/** Sends a request to one endpoint per reason. Each endpoint fails with its reason. */
function failing(...reasons: string[]): Promise<never> {
  const endpoints = reasons.map((_, at) => `node-${at}:7400`).join(",");
  return askFirst({ endpoints }, () => {
    return Promise.reject(new MeridianError("REGION_UNAVAILABLE", reasons.shift() ?? ""));
  });
}

test.each([
  "the caller used plain text, but this port requires TLS",
  "no connection: the node's certificate is signed by a CA that this client does not trust",
])("a TLS failure is named, even if the first node is down: %s", async (reason) => {
  await expect(failing("connection refused", reason)).rejects.toMatchObject({
    exitCode: 3,
    code: "REGION_UNAVAILABLE",
    message: `cannot connect to the platform: ${reason}`,
  });
});

test("a platform that refuses all connections may not be running", async () => {
  await expect(failing("connection refused")).rejects.toThrow("is it running?");
});

test("a caller that a node refuses is not told that the platform is unavailable", async () => {
  const codes = ["REGION_UNAVAILABLE", "UNAUTHENTICATED"] as const;
  const errors = codes.map((code) => new MeridianError(code, "the certificate is revoked"));
  const asked = askFirst({ endpoints: "a:7400,b:7400" }, () => Promise.reject(errors.shift()));
  await expect(asked).rejects.toMatchObject({ exitCode: 6, code: "UNAUTHENTICATED" });
});
