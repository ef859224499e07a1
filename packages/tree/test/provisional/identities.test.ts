import { expect, test } from "vitest";
import type { Command } from "../../src/index.ts";
import { identitiesMax } from "../../src/provisional/write-identities.ts";
import { Cluster, codeOf, set, zones } from "../support/cluster.ts";

function home() {
  const table = [
    ...zones,
    { prefix: "/late", consistency: "strict", degraded: "provisional" },
  ] as const;
  const cluster = new Cluster("global", { zones: table });
  cluster.create("/late/a", "0");
  const identityOf = (id: string, region = "eu") => {
    const { incarnation } = cluster.tree;
    return { id, region, after: { cluster: "global", incarnation, index: cluster.index } };
  };
  const write = (identity: Command["identity"], version = -1) =>
    codeOf(cluster.apply(set("/late/a", "1", version), { identity }));
  const claim = (identity: NonNullable<Command["identity"]>, issuer = "super:node") =>
    codeOf(cluster.apply({ kind: "claim-write", identity }, { identities: [issuer] }));
  return { cluster, identityOf, write, claim };
}

test("of a write and the claim of its copy, the first in the log counts, and stays", () => {
  const { cluster, identityOf, write, claim } = home();
  const [applied, claimed, failed] = ["a", "b", "c"].map((id) => identityOf(id));
  expect([write(applied), claim(claimed!), write(failed, 7)]).toEqual(["", "", "BAD_VERSION"]);
  expect([claim(applied!), claim(claimed!), claim(failed!)]).toEqual(["NODE_EXISTS", "", ""]);
  expect(write(claimed)).toBe("UNKNOWN");
  expect(cluster.tree.get("/late/a")?.stat.version).toBe(1);
  expect(claim(identityOf("d"), "user:anna")).toBe("PERMISSION_DENIED");
});

test("a home that may have forgotten a write says so, also after a restart", () => {
  const { cluster, identityOf, write, claim } = home();
  const [old, quiet] = [identityOf("old"), identityOf("quiet", "ap")];
  for (const identity of [old, quiet]) write(identity);
  for (let at = 0; at < 2 * identitiesMax + 1; at += 1) write(identityOf(`${at}`));
  const digest = cluster.tree.digest();
  cluster.restart();
  expect(cluster.tree.digest()).toBe(digest);
  expect([claim(old), claim(quiet)]).toEqual(["NO_NODE", "NODE_EXISTS"]);
  const lost = identityOf("lost");
  expect(claim({ ...lost, after: { ...lost.after, incarnation: 99 } })).toBe("NO_NODE");
  expect(claim(lost)).toBe("");
});
