/** The steps of the changelog that change a command line which was written for a release. */
const steps: readonly (readonly [line: RegExp, added: string])[] = [
  [/^(store restore|backup restore|store rm .*--delete-data)/, "--yes"],
  // Beside the clusters' locations, versions 6 and 7 have two whose key the nodes are not given.
  [/^server .*--restore backups\/\{region\}/, "--without continuous-global"],
  [/^server .*--restore backups\/\{region\}/, "--without continuous-us-west"],
];

/** Returns a recorded command line as an operator has it after following the changelog. */
export function withUpgradeSteps(line: string): string {
  return [line, ...steps.flatMap(([pattern, added]) => (pattern.test(line) ? added : []))].join(
    " ",
  );
}
