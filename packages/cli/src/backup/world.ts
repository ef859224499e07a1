import {
  type BackupStore,
  type BackupWorld,
  type Manifest,
  mountedStore,
  readSurroundings,
} from "@meridian/backup";
import { type Meridian, systemRuntime } from "@meridian/client";
import { InputError, makeDirectory } from "@meridian/input";
import type { ClientTls } from "@meridian/transport";

import { channelOpener, readCertificates } from "../connection/certificates.ts";
import { livingPlace } from "../connection/living-region.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import { findContext, readContexts } from "../context/contexts.ts";
import { openMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { failureOf } from "../failure/report.ts";
import { note } from "../output/print.ts";
import { type CreateChoice, named } from "./create-choice.ts";
import { openLocation } from "./source.ts";

/** This machine's clock, network and disks, as `backup create` uses them. */
export async function worldOf(choice: CreateChoice): Promise<BackupWorld> {
  const platform = findPlatform(choice);
  const open = await channelOpener();
  return {
    runtime: systemRuntime,
    wallMs: () => Date.now(),
    endpoints: platform.endpoints,
    region: platform.asked,
    openChannel(address, region) {
      const tls = region === undefined ? undefined : certificatesOf(choice, region);
      return open(address, tls && { tls });
    },
    async connect({ region, endpoints, signal }) {
      const tls = certificatesOf(choice, region);
      const own = { ...choice, region, ...(tls && { tls }) };
      if (choice.follow !== true) return await openMeridian(own);
      // The agent knows nodes that the operator has not named.
      const from = region ?? ((await livingPlace(platform)).region || undefined);
      return await openMeridian({ ...own, region: from, endpoints: endpoints.join(",") }, signal);
    },
    locate: (cluster) => locate(choice, cluster),
    storesBelow,
    surroundingsOf: readSurroundings,
    note,
  };
}

/** The certificates of `--region-context` for a region, if that flag is given. */
function certificatesOf(
  { regionContext }: CreateChoice,
  region: string | undefined,
): ClientTls | undefined {
  if (regionContext === undefined) return undefined;
  const name = named(regionContext, region);
  const { tls } = findContext(readContexts(), name);
  if (tls?.certificate === undefined) throw usageError(`the context ${name} has no certificate`);
  return readCertificates(tls);
}

async function locate(choice: CreateChoice, cluster: string | undefined): Promise<BackupStore> {
  const { key, timeout, follow } = choice;
  const to = named(choice.to, cluster);
  const store = await openLocation(to, key && named(key, cluster), {
    silenceMs: timeout,
    isBrief: follow,
    ...(follow !== true && { onRetry: (reason) => note(`${reason}; retrying`) }),
  });
  if (to.startsWith("s3://")) return store;
  try {
    makeDirectory(to);
  } catch (error) {
    // The agent meets the same failure at its first write, reports it, and waits.
    if (follow !== true || error instanceof InputError) throw error;
  }
  return mountedStore(store);
}

async function storesBelow(meridian: Meridian, path: string): Promise<Manifest["stores"]> {
  const { visibleStores } = await import("@meridian/migrate/restore");
  const stores = await visibleStores(meridian).catch((error: unknown) => {
    note(`the backup will not name its stores: ${failureOf(error).message}`);
    return undefined;
  });
  return stores?.filter(({ root }) => `${root}/`.startsWith(`${path}/`));
}
