/** Whether text has only spaces and commas, as `"$A"` and `"$A, $B"` do if neither is set. */
export function isBlank(text: string): boolean {
  return /^[\s,]*$/.test(text);
}
