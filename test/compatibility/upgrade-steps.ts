/** The steps of the changelog that change a command line which was written for a release. */
const steps: readonly (readonly [line: RegExp, added: string])[] = [
  [/^(store restore|backup restore|store rm .*--delete-data)/, "--yes"],
];

/** Returns a recorded command line as an operator has it after following the changelog. */
export function withUpgradeSteps(line: string): string {
  return [line, ...steps.flatMap(([pattern, added]) => (pattern.test(line) ? added : []))].join(
    " ",
  );
}
