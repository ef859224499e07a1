import { MeridianError } from "./errors.ts";

/**
 * Creates the error for an invalid argument. `rule` describes what was expected. Untyped callers
 * may pass any value.
 */
export function invalidArgument(
  rule: string,
  value: unknown,
  code: "BAD_ARGUMENTS" | "BAD_PATH" = "BAD_ARGUMENTS",
): MeridianError {
  return new MeridianError(code, `${rule}; found ${inWords(value)}`);
}

function inWords(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "function") return "a function";
  if (typeof value !== "object" || value === null) return String(value);
  return Array.isArray(value) ? "an array" : `an object (${value.constructor?.name ?? "plain"})`;
}
