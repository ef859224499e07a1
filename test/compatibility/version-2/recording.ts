/** The arguments and the last steps of a program that writes a fixture. */
import { execFileSync } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

import { Scratch } from "../../system/support/scratch.ts";
import type { Tokens } from "./contents.ts";
import type { Scene } from "./observations.ts";
import { type Layout, Platform, type Release } from "./platform.ts";

/** A built checkout of the release: the first argument. */
export const checkout: string = resolve(process.argv[2] ?? "");
/** The archive to write: the second argument. */
export const archive: string = resolve(process.argv[3] ?? "");

/** The first of the ports that the program uses. */
export const basePort: number = Number(process.env["MERIDIAN_BASE_PORT"] ?? 23_200);

/** The programs in `checkout`. */
export const release: Release = {
  program: join(checkout, "packages/cli/bin/meridian.js"),
  sdk: (await import(join(checkout, "packages/client/dist/index.js"))) as Release["sdk"],
};

/** How the data of a version is started and observed. */
interface Version {
  readonly layout?: Layout;
  readonly openScene: (platform: Platform, tokens: Tokens) => Promise<Scene>;
  readonly observations: Readonly<Record<string, (scene: Scene) => Promise<object>>>;
}

const folders = ["backups", "data", "keys"];

/** Stops a platform, observes a copy of its data, and archives the data with the observations. */
export async function record(original: Platform, tokens: Tokens, version: Version): Promise<void> {
  await original.stopNodes();
  // Use other ports, or the original's clients would find the copy and resume their sessions.
  const copy = new Platform(
    release,
    new Scratch("fixture-copy").path,
    basePort + 16,
    version.layout,
  );
  for (const name of folders) {
    cpSync(join(original.folder, name), join(copy.folder, name), { recursive: true });
  }
  const scene = await version.openScene(copy, tokens);
  const observed: Record<string, object> = {};
  for (const [name, observe] of Object.entries(version.observations)) {
    observed[name] = await observe(scene);
  }
  await copy.stop();

  const text = `${JSON.stringify({ tokens, observed }, undefined, 2)}\n`;
  writeFileSync(join(original.folder, "record.json"), text);
  const options = ["-C", original.folder, "--sort=name", "--owner=0", "--group=0"];
  execFileSync("tar", [...options, "-czf", archive, ...folders, "record.json"]);
}
