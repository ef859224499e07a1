/** The messages for a write that is too costly to apply in one step. */
export const costTexts = {
  write: (znodesMax: number, znodes: number): string =>
    `one write may change ${znodesMax} such znodes here, ancestors included, not ${znodes}: ` +
    (znodes > 1
      ? "split it, or use shallower paths and shorter ACLs"
      : "its ACL, set or map is too large for the memory of the smallest member"),
  range: (keysMax: number): string =>
    `one call may delete ${keysMax} keys here: delete the range in parts`,
  owner: (keysMax: number): string =>
    `one lease or session may own ${keysMax} keys here: use several`,
};

/** Whether a message is one of `costTexts`. A refusal in the log has only a code and a message. */
export function isCostText(message: string): boolean {
  return /^one (?:write|call|lease or session) may \w+ \d/.test(message);
}
