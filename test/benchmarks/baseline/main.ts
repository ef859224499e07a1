/** `npm run benchmark:record`: counts the baseline on the running Node, and writes the record. */
import { writeRecord } from "./record.ts";

await writeRecord();
