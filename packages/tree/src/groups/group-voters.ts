/** A voter or witness of a group. */
export interface GroupVoter {
  readonly node: string;
  readonly region: string;
  /** The member's voter group, such as `primary`. */
  readonly group: string;
  readonly isWitness: boolean;
  /** The member's host:port, and the addresses for callers in specific regions. */
  readonly address: string;
  readonly addressFrom: Readonly<Record<string, string>>;
}

type Placed = Pick<GroupVoter, "region" | "group" | "isWitness">;

/**
 * Describes why a group would not survive what its shape claims. A group with one site claims
 * nothing. Any other must outlast the loss of each of its regions.
 */
export function faultOfVoters(name: string, voters: readonly Placed[]): string | undefined {
  if (voters.every(({ isWitness }) => isWitness)) return `${name} needs a voter that is no witness`;
  const regions = new Set(voters.map(({ region }) => region));
  const groups = new Set(voters.map(({ group }) => group));
  if (regions.size === 1 && groups.size === 1) return undefined;
  for (const lost of regions) {
    const left = voters.filter(({ region }) => region !== lost);
    const whole = [...groups].filter((group) => {
      const isIn = (voter: Placed): boolean => voter.group === group;
      return 2 * left.filter(isIn).length > voters.filter(isIn).length;
    });
    if (2 * whole.length > groups.size && left.some(({ isWitness }) => !isWitness)) continue;
    return (
      `${name} would not survive the loss of ${lost}: give it a primary, a secondary and ` +
      "witnesses, in different regions, or only a primary"
    );
  }
  return undefined;
}
