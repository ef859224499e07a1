import { baseName, generationOf } from "@meridian/wire/member-name";

import type { NodeConfig } from "./node-config.ts";
import type { Member } from "./settings.ts";

/** Returns a node's next unused name: `a.3` if `a` and `a.2` exist. */
export function nextName(node: string, members: readonly { readonly node: string }[]): string {
  const names = [node, ...members.map((each) => each.node)];
  const numbers = names.filter((each) => baseName(each) === baseName(node)).map(generationOf);
  return `${baseName(node)}.${Math.max(...numbers) + 1}`;
}

/** Returns a node's configuration with its current name substituted. */
export function withName(config: NodeConfig, name: string): NodeConfig {
  const { node, cluster, global, regions } = config;
  if (node === name) return config;
  const named = (members: readonly Member[]): readonly Member[] =>
    members.map((member) => (member.node === node ? { ...member, node: name } : member));
  return {
    ...config,
    node: name,
    cluster: named(cluster),
    global: named(global),
    regions: Object.fromEntries(
      Object.entries(regions).map(([region, members]) => [region, named(members)]),
    ),
  };
}
