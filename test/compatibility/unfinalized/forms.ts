import { join } from "node:path";

import type { Platform } from "../version-2/platform.ts";
import type { Recorded as Written } from "../version-5/fixture.ts";
import type { Form } from "./form.ts";
import { stores } from "./stores.ts";
import { zones } from "./zones.ts";

/** The archive. */
export const fixture: string = join(import.meta.dirname, "../fixtures/c81346fd-unfinalized.tar.gz");

/** The platforms of the fixture, by their folders in the archive. */
export const forms = { zones, stores } as Readonly<Record<string, Form<Platform, object, object>>>;

/** The `record.json` in each folder of the archive. */
export interface Recorded extends Pick<Written, "observed" | "writer"> {
  /** What the form's writer has noted for its observations. */
  readonly marks: object;
}
