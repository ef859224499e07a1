/**
 * Matches the numeric suffix under which a member rejoins after losing its data: `a` becomes `a.2`,
 * then `a.3`.
 */
const numbered = /\.(\d+)$/;

/** Returns the configured name of a member: `a` for `a.2`. */
export function baseName(node: string): string {
  return node.replace(numbered, "");
}

/** Returns the number in a member's name: 2 for `a.2`, and 1 for `a`. */
export function generationOf(node: string): number {
  return Number(numbered.exec(node)?.[1] ?? 1);
}

/** Whether a member is a later generation of another, as `a.2` is of `a`. */
export function hasReplaced(node: string, other: string): boolean {
  return baseName(node) === baseName(other) && generationOf(node) > generationOf(other);
}
