import type { Omission } from "@meridian/migrate/omissions";

/** Returns a function that prints what a copy will lack. It leaves out what it has said before. */
export function omissionNotes(
  note: (text: string) => void,
): (omissions: readonly Omission[]) => void {
  const said = new Set<string>();
  return (omissions) => {
    for (const { message } of omissions) {
      if (!said.has(message)) note(message);
      said.add(message);
    }
  };
}
