import { expect, test } from "vitest";

import { handOver, type NodesAccess } from "../src/backends/authority.ts";

/** A region whose switch never ends. */
function stuckRegion(obstacle: string) {
  const name = "etcd://old:2379";
  const backend = { name, root: "/r", authority: name, obstacle, flagged: [], flaggedCount: 0 };
  const asked: string[] = [];
  const changeAuthority = ({ to }: { readonly to: string }) => {
    asked.push(to);
    return Promise.resolve({ root: "/r", backends: [name] });
  };
  const access = {
    look: () => Promise.resolve({ nodes: [{ region: "eu", status: { backends: [backend] } }] }),
    withChannel: (_: string, work: (channel: object) => unknown) => work({ changeAuthority }),
  } as unknown as NodesAccess;
  return { access, asked };
}

test.each([
  ["under way is left to the servers", "", "DEADLINE", ["meridian"]],
  ["blocked is withdrawn", "a lease owns /r/lock", "CONFLICT", ["meridian", "etcd://old:2379"]],
])("at its timeout, a switch that is %s", async (_, obstacle, code, requests) => {
  const { access, asked } = stuckRegion(obstacle);
  await expect(handOver(access, "meridian", {}, () => undefined, 0)).rejects.toMatchObject({
    code,
  });
  expect(asked).toEqual(requests);
});
