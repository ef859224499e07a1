import type { NodeConfig } from "./node-config.ts";
import type { Member } from "./settings.ts";

/** The configured name of a member that came back under another one: `a` for `a.2`. */
export function baseName(node: string): string {
  return node.replace(/\.\d+$/, "");
}

/** The name after the latest one that a node has had: `a.3` if there are `a` and `a.2`. */
export function nextName(node: string, members: readonly { readonly node: string }[]): string {
  const names = [node, ...members.map((each) => each.node)];
  const numbers = names
    .filter((each) => baseName(each) === baseName(node))
    .map((each) => Number(/\.(\d+)$/.exec(each)?.[1] ?? 1));
  return `${baseName(node)}.${Math.max(...numbers) + 1}`;
}

/** The configuration of a node under the name that it has now. */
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
