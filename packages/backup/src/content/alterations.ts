import type { Meridian } from "@meridian/client";
import { counted, diagnose, hasCode } from "@meridian/input";
import { leaseSecondsMax, sequenceGap } from "@meridian/tree";
import { accountsIn, accountsPath, type Content } from "./content.ts";
import { keyText } from "./difference.ts";
import type { KnownStore } from "./known-stores.ts";

const daySeconds = 86_400;
/** Maximum number of names in a sentence. */
const namedMax = 5;

/** Sentences on what a store will have differently from the source of its content. */
export function alterationsOf(content: Content): readonly string[] {
  const { protocol, skipped, sequenceGaps } = content;
  if (protocol === "etcd") return shortenedLeases(content);
  const gap = (sequenceGaps * sequenceGap).toLocaleString("en-US");
  return [
    skipped > 0 && `left out: ${counted(skipped, "ephemeral znode")}`,
    sequenceGaps > 0 && `sequence counters skip at least ${gap} numbers, which may have been used`,
  ].filter((it) => it !== false);
}

/** Sentences on the users and roles that a store loses if it gets some content. */
export async function lossesOf(
  meridian: Pick<Meridian, "get">,
  { protocol, root }: Pick<KnownStore, "protocol" | "root">,
  content: Content,
): Promise<readonly string[]> {
  if (protocol !== "etcd") return [];
  try {
    const { data } = await meridian.get(root + accountsPath, { consistency: "strict" });
    return accountChanges(accountsIn(data), content);
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return accountChanges({}, content);
    // A restore may be the repair of these accounts, so they must not stop it.
    return [`the store's users and roles are replaced unseen: ${diagnose(error).message}`];
  }
}

function shortenedLeases({ leases, nodes }: Content): readonly string[] {
  const ids = new Set(leases.flatMap((it) => (it.ttlSeconds > leaseSecondsMax ? it.id : [])));
  if (ids.size === 0) return [];
  const keys = nodes.flatMap(({ lease, path }) => (ids.has(lease) ? keyText(path) : []));
  const limit = `${Math.floor(leaseSecondsMax / daySeconds)} days`;
  const effect = keys.length === 0 ? "" : `; unless renewed, these keys go then: ${some(keys)}`;
  return [`the TTL of ${counted(ids.size, "lease")} is shortened to ${limit}, the limit${effect}`];
}

function accountChanges(now: Record<string, unknown>, { nodes }: Content): readonly string[] {
  const next = accountsIn(
    nodes.find(({ path }) => path === accountsPath)?.data ?? Buffer.from("{}"),
  );
  const lost = ["users", "roles"].flatMap((kind) => {
    const names = Object.keys(now[kind] ?? {}).filter((it) => !Object.hasOwn(next[kind] ?? {}, it));
    return names.length === 0
      ? []
      : `the store loses ${kind} that the source lacks: ${some(names)}`;
  });
  if (Boolean(now["enabled"]) === Boolean(next["enabled"])) return lost;
  return [...lost, `authentication is turned ${next["enabled"] ? "on" : "off"}, as in the source`];
}

function some(names: readonly string[]): string {
  const more = names.length > namedMax ? `, and ${names.length - namedMax} more` : "";
  return names.toSorted().slice(0, namedMax).join(", ") + more;
}
