/** Splits a comma-separated list, trimming the items and dropping empty ones. */
export function listOf(text: string): readonly string[] {
  return text
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}
