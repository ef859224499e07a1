import type { ExitCode } from "../failure/exit-code.ts";

/** The meaning of each exit code, for `meridian --help` and the reference. */
export const exitCodeMeanings: Readonly<Record<ExitCode, string>> = {
  0: "success",
  1: "any other failure",
  2: "invalid arguments or input",
  3: "unavailable, or timed out",
  4: "no such znode",
  5: "conflict with the current state, such as a wrong version",
  6: "denied by authentication, access rules or data residency",
  7: "the requested consistency is unavailable",
  8: "partial result, or failed verification",
};

/** The environment variables that select a platform and the caller's credentials. */
export const environmentVariables: Readonly<Record<string, string>> = {
  MERIDIAN_ENDPOINTS: "default for --endpoints",
  MERIDIAN_TOPOLOGY: "default for --topology",
  MERIDIAN_REGION: "default for --region",
  MERIDIAN_TOKEN_FILE: "default for --token-file",
  MERIDIAN_CONTEXT: "default for --context",
  MERIDIAN_CONTEXTS: "file that stores the contexts",
};

/** Returns the closing sections of `meridian --help`. */
export function programHelp(): string {
  return section("Exit codes", exitCodeMeanings) + section("Environment", environmentVariables);
}

function section(title: string, terms: Readonly<Record<string, string>>): string {
  const width = Math.max(...Object.keys(terms).map((term) => term.length));
  const lines = Object.entries(terms).map(([term, text]) => `  ${term.padEnd(width)}  ${text}\n`);
  return `\n${title}:\n${lines.join("")}`;
}
