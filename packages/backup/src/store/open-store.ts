import { DirectoryStore } from "./directory-store.ts";
import { S3Store } from "./s3-store.ts";
import type { BackupStore } from "./store.ts";

/**
 * Opens the store at `location`: a directory, or `s3://BUCKET/FOLDER` configured by the standard
 * AWS environment variables.
 * @throws {Error} if the bucket name or the credentials are missing.
 */
export function openStore(location: string, environment: NodeJS.ProcessEnv): BackupStore {
  if (!location.startsWith("s3://")) return new DirectoryStore(location);
  const [bucket = "", ...folder] = location.slice("s3://".length).replace(/\/+$/, "").split("/");
  const {
    AWS_ACCESS_KEY_ID: accessKeyId = "",
    AWS_SECRET_ACCESS_KEY: secretAccessKey = "",
    AWS_REGION: region = "us-east-1",
    AWS_ENDPOINT_URL: endpoint = `https://s3.${region}.amazonaws.com`,
  } = environment;
  if (bucket === "") throw new Error(`expected s3://BUCKET/FOLDER, found "${location}"`);
  if (accessKeyId === "" || secretAccessKey === "") {
    throw new Error("an S3 store needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  const place = { bucket, folder: folder.join("/"), endpoint, region };
  return new S3Store({ ...place, accessKeyId, secretAccessKey });
}
