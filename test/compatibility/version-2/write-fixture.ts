/**
 * Creates the fixture for a release: `node write-fixture.ts CHECKOUT ARCHIVE`, where
 * CHECKOUT is a built checkout of the release. Its programs populate a platform and stop. They then
 * start on a copy of the data, and their observations are saved in `record.json`.
 */
import { Scratch } from "../../system/support/scratch.ts";
import { writeContents, writeSecrets } from "./contents.ts";
import { observations, openScene } from "./observations.ts";
import { Platform } from "./platform.ts";
import { basePort, record, release } from "./recording.ts";

const original = new Platform(release, new Scratch("fixture").path, basePort);
await writeSecrets(original);
original.start();
await record(original, await writeContents(original), { openScene, observations });
process.exit();
