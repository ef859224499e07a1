import { readFileSync } from "node:fs";

/** Version of this release: that of the package `meridian`, in a checkout and when installed. */
export function version(): string {
  const file = new URL("../../../package.json", import.meta.url);
  return (JSON.parse(readFileSync(file, "utf8")) as { version: string }).version;
}
