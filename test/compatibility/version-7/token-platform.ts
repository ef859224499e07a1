import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Release } from "../version-2/platform.ts";
import { hostOf, regionalNode } from "../version-5/configurations.ts";
import { LargePlatform } from "../version-6/large-platform.ts";
import { ports, tokenLayoutOf } from "./configurations.ts";

/** What only the fixture's writer and the rolling upgrade set. */
export interface Options {
  readonly limits?: object;
  /** Whether the region has a ZooKeeper door on `::1`. */
  readonly hasIpv6?: boolean;
}

/** The platform of version 6, which also issues bearer tokens and has stores with new settings. */
export class TokenPlatform extends LargePlatform {
  readonly #basePort: number;

  constructor(release: Release, folder: string, basePort: number, options: Options = {}) {
    const { limits = {}, hasIpv6 = false } = options;
    super(release, folder, basePort, limits, (shape) => tokenLayoutOf(shape, hasIpv6));
    this.#basePort = basePort;
  }

  /** The address in us-west of a store that version 7 adds. */
  newDoorOf(store: keyof typeof ports): string {
    return `${hostOf(regionalNode, this.#basePort)}:${ports[store]}`;
  }

  override async writeSecrets(): Promise<void> {
    await super.writeSecrets();
    const key = "this key protects nothing but the fixture\n";
    writeFileSync(join(this.folder, "keys/issuing.key"), key, { mode: 0o600 });
  }
}
