import { serialTarget } from "@meridian/tree";
import { baseName } from "@meridian/wire/member-name";

import type { TopologyNode } from "./address.ts";

/** How to learn which certificate a node presents. */
export interface SerialProbe {
  /** Returns the serial number in hexadecimal. */
  serialOf(node: TopologyNode): Promise<string>;
  /** Called for a node that could not be asked. */
  onUnchecked(node: string, error: unknown): void;
}

/** Explains, with a remedy, why revoking the node identity `name` would lock a node out. */
export function lockoutByName(name: string, nodes: readonly TopologyNode[]): string | undefined {
  // A machine that lost its data rejoins as `a.2`, with the certificate of `a`.
  const member = nodes.find(({ node = "" }) => node === name || baseName(node) === name);
  if (member === undefined) return undefined;
  return (
    `${member.node} is a node of the platform and would be locked out: ` +
    "remove it from its cluster first"
  );
}

/** Like `lockoutByName`, for a target of the form `serial:HEX`. */
export async function lockoutBySerial(
  target: string,
  nodes: readonly TopologyNode[],
  probe: SerialProbe,
): Promise<string | undefined> {
  const users = await Promise.all(
    nodes.map(async (entry) => {
      try {
        return serialTarget(await probe.serialOf(entry)) === target ? [entry.node] : [];
      } catch (error) {
        probe.onUnchecked(entry.node ?? "", error);
        return [];
      }
    }),
  );
  const names = users.flat().join(", ");
  if (names === "") return undefined;
  return `this certificate is in use at ${names}, which would be locked out: renew it first`;
}
