import { type Configuration, membersOf, type NodeId } from "@meridian/consensus";
import type { TopologyNode } from "@meridian/serving";
import { parseJson } from "@meridian/tree";

/**
 * Describes a member that was added at runtime. The note is part of the configuration, so that
 * members whose settings do not list the new member can still reach it, even after a restart or
 * from a snapshot.
 */
export type MemberNote = Pick<
  TopologyNode,
  "region" | "role" | "group" | "address" | "addressFrom"
>;

/** A marker that replaces the note of a removed member, whose name must not be reused. */
interface Removal {
  /** Sequence number of the removal, used to find the oldest one. */
  readonly removed: number;
}

/**
 * Maximum number of removed names to retain. An older name is still refused by the members that
 * knew its previous holder.
 */
export const removedNamesMax = 500;

/** The note about a member; undefined if it is a founding member or unknown. */
export function noteOf({ notes }: Configuration, node: NodeId): MemberNote | undefined {
  const note = contentOf(notes, node);
  return isMemberNote(note) ? note : undefined;
}

/** Whether a member is a witness, or will be one once it is promoted to voter. */
export function isWitness(configuration: Configuration, node: NodeId): boolean {
  if (configuration.witnesses.includes(node)) return true;
  return noteOf(configuration, node)?.role === "witness";
}

/** Whether a member with this name was removed. The name must not be reused. */
export function wasRemoved({ notes }: Configuration, node: NodeId): boolean {
  return isRemoval(contentOf(notes, node));
}

/** Whether a node is a former member that is not even part of a joint configuration any more. */
function hasLeft(configuration: Configuration, node: NodeId): boolean {
  return wasRemoved(configuration, node) && !membersOf(configuration).includes(node);
}

/** Returns the former members whose removal is still recorded. */
export function departedFrom(configuration: Configuration): readonly NodeId[] {
  return Object.keys(configuration.notes ?? {}).filter((node) => hasLeft(configuration, node));
}

/** Returns the configuration with a note added for a new member. */
export function withNote(
  configuration: Configuration,
  node: NodeId,
  { region, role, group, address, addressFrom }: MemberNote,
): Configuration {
  const text = JSON.stringify({ region, role, group, address, addressFrom });
  return { ...configuration, notes: { ...configuration.notes, [node]: text } };
}

/**
 * Returns the configuration with these names marked as removed. Beyond the limit, the oldest names
 * are dropped.
 */
export function withRemovals(
  configuration: Configuration,
  nodes: readonly NodeId[],
): Configuration {
  const removals = new Map<NodeId, number>();
  const others: [NodeId, string][] = [];
  for (const [node, text] of Object.entries(configuration.notes ?? {})) {
    const content = parseJson(text);
    if (isRemoval(content)) removals.set(node, content.removed);
    else if (!nodes.includes(node)) others.push([node, text]);
  }
  let newest = Math.max(0, ...removals.values());
  for (const node of nodes) removals.set(node, ++newest);
  const kept = [...removals].sort(([, a], [, b]) => b - a).slice(0, removedNamesMax);
  const notes = [
    ...others,
    ...kept.map(([node, removed]): [NodeId, string] => [node, JSON.stringify({ removed })]),
  ];
  return { ...configuration, notes: Object.fromEntries(notes) };
}

function contentOf(notes: Configuration["notes"], node: NodeId): unknown {
  return notes !== undefined && Object.hasOwn(notes, node)
    ? parseJson(notes[node] ?? "")
    : undefined;
}

function isRemoval(content: unknown): content is Removal {
  return typeof (content as Partial<Removal> | undefined)?.removed === "number";
}

function isMemberNote(content: unknown): content is MemberNote {
  const { region, role, group, address, addressFrom } = (content ?? {}) as Partial<MemberNote>;
  return (
    [region, role, group, address].every((text) => typeof text === "string") &&
    typeof addressFrom === "object"
  );
}
