/**
 * Creates the fixture for a release: `node write-fixture.ts CHECKOUT ARCHIVE`, where
 * CHECKOUT is a built checkout of the release. Its programs populate a platform and stop. They then
 * start on a copy of the data, and their observations are saved in `record.json`.
 */
import { join } from "node:path";

import type * as security from "@meridian/security";

import { Scratch } from "../../system/support/scratch.ts";
import { writeSecrets } from "../version-2/contents.ts";
import { Platform } from "../version-2/platform.ts";
import { basePort, checkout, record, release } from "../version-2/recording.ts";
import { addressOf, founding, grown } from "./configurations.ts";
import { writeCertificates, writeContents } from "./contents.ts";
import { observations, openScene } from "./observations.ts";

const issuer = (await import(join(checkout, "packages/security/dist/index.js"))) as typeof security;
const original = new Platform(release, new Scratch("fixture").path, basePort, founding);
await writeSecrets(original);
await writeCertificates(original.folder, issuer);
original.start();
const tokens = await writeContents(original, addressOf("us-east-1", basePort));
await record(original, tokens, { openScene, observations, layout: grown });
process.exit();
