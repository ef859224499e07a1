import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Layout, Release } from "../version-2/platform.ts";
import { hostOf, regionalNode, type Shape } from "../version-5/configurations.ts";
import { SmallPlatform } from "../version-5/small-platform.ts";
import { largeLayoutOf, ports, type StoreName } from "./configurations.ts";

/** The platform of version 5 with its region, an encrypted node, and stores with large values. */
export class LargePlatform extends SmallPlatform {
  readonly #basePort: number;

  constructor(
    release: Release,
    folder: string,
    basePort: number,
    limits: object = {},
    layoutOf: (shape: Shape) => Layout = largeLayoutOf,
  ) {
    const shape = { hasRegion: true, limits };
    super(release, folder, basePort, shape, layoutOf(shape));
    this.#basePort = basePort;
  }

  /** The address of a store's door at a node. */
  doorOf(store: StoreName, node: string = regionalNode): string {
    return `${hostOf(node, this.#basePort)}:${ports[store]}`;
  }

  /** Writes the keys and passwords of a new platform. They protect nothing but the fixture. */
  async writeSecrets(): Promise<void> {
    mkdirSync(join(this.folder, "keys"));
    writeFileSync(join(this.folder, "keys/logins.sasl"), "admin:secret\n", { mode: 0o600 });
    await this.run("certs key keys/node.keys");
    await this.run("backup key keys/backup.key");
  }
}
