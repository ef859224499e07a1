import { join } from "node:path";

/** The files of a store with its own TLS. They are in one folder, as the keys of a Secret are. */
export function storeTlsFiles(
  folder: string,
  store: string,
): Record<"authority" | "certificate" | "key", string> {
  const at = (ending: string): string => join(folder, `${store}.${ending}`);
  return { authority: at("ca.pem"), certificate: at("pem"), key: at("key") };
}
