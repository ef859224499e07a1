import type { IMemberProgress } from "@meridian/wire";

import type { NodeView } from "./node-view.ts";

/** A member's progress, and the number of entries that it lacks. */
export type MemberLag = IMemberProgress & { readonly cluster: string; readonly behind: number };

/** How far the members trail the leaders among these nodes. */
export function memberLags(nodes: readonly NodeView[]): readonly MemberLag[] {
  return nodes.flatMap(({ status }) => {
    if (status === undefined) return [];
    const { cluster, lastIndex, members } = status;
    return members.map((member) => {
      return { cluster, behind: Math.max(0, lastIndex - member.matchIndex), ...member };
    });
  });
}
