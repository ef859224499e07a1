import type { FleetStatus } from "@meridian/admin";
import { InputError } from "@meridian/input";
import type { BackupOptions } from "./world.ts";

/** The refusal to store as plain text what the nodes encrypt. */
export class PlainTextError extends InputError {
  constructor() {
    super(
      "the nodes encrypt their data, but this backup would be plain text: add --key FILE, " +
        "with a file from `meridian backup key`, or add --unencrypted",
    );
  }
}

/** Returns a refusal if a node encrypts its data, and the operator has made no choice. */
export function refusePlainText(
  { isEncrypted, allowsPlainText }: Pick<BackupOptions, "isEncrypted" | "allowsPlainText">,
  { nodes }: FleetStatus,
): PlainTextError | undefined {
  if (isEncrypted === true || allowsPlainText === true) return undefined;
  return nodes.some(({ status }) => status?.encrypted) ? new PlainTextError() : undefined;
}

/** The value of `BackupReport.encryption`. */
export function encryptionOf({ isEncrypted }: Pick<BackupOptions, "isEncrypted">): "on" | "off" {
  return isEncrypted === true ? "on" : "off";
}
