/** The command `meridian` from the sources, where a bug can be planted as they are loaded. */
import { main } from "@meridian/cli/src/main.ts";

await main(process.argv.slice(2));
