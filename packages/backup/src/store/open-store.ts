import { DirectoryStore } from "./directory-store.ts";
import type { BackupStore, StoreOptions } from "./store.ts";

/**
 * Opens the store at `location`: a directory or `s3://BUCKET/FOLDER`. S3 access uses the same
 * configuration as the AWS CLI.
 * @throws {Error} for any other URL, or if the bucket name is missing.
 */
export async function openStore(
  location: string,
  options: StoreOptions = {},
): Promise<BackupStore> {
  if (!/^\s*(?:s3:|[a-z][a-z\d]+:\/\/)/i.test(location)) return new DirectoryStore(location);
  const [bucket = "", ...folder] = location.slice("s3://".length).replace(/\/+$/, "").split("/");
  if (bucket === "" || !location.startsWith("s3://")) {
    throw new Error(`expected s3://BUCKET/FOLDER, found "${location}"`);
  }
  // Import lazily, because the AWS SDK is large and most stores are directories.
  const { S3Store } = await import("./s3-store.ts");
  return new S3Store(bucket, folder.join("/"), options);
}
