/** The process that commits one offence. See `Offender`. */
import { offences } from "./offences.ts";

const [name = "", address = ""] = process.argv.slice(2);
const told = new Set<string>();

function refused(text: string): void {
  if (told.size < 100 && !told.has(text)) process.send?.({ refusal: text });
  if (told.size < 100) told.add(text);
}

process.once("disconnect", () => process.exit(0));
await offences[name]?.misbehave({ address, refused });
process.send?.({ isDone: true });
