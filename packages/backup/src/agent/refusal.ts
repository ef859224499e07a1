import { diagnose, hasCode } from "@meridian/input";

const refusals = [
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
  "RESIDENCY_DENIED",
  "BAD_ARGUMENTS",
  "BAD_PATH",
] as const;

/** Whether a failure lasts until the operator changes the agent's flags or credentials. */
export function isRefusal(error: unknown): boolean {
  return refusals.some((code) => hasCode(error, code));
}

/** A failure's cause, in one line. */
export function reasonOf(error: unknown): string {
  if (hasCode(error, "FORKED")) return "the cluster has abandoned its history";
  const { code, message } = diagnose(error);
  // The world's own errors have codes too. Only a bug has none, and needs its stack.
  return code === "INTERNAL" && error instanceof Error && "code" in error ? error.message : message;
}
