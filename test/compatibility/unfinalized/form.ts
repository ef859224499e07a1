import type { Platform, Release } from "../version-2/platform.ts";

/** Observations by name. Later ones change the data. */
type Observations<Scene> = Readonly<Record<string, (scene: Scene) => Promise<object>>>;

/** An old fixture on which 0.6.0 has run without finalizing. It is a folder of the archive. */
export interface Form<Kind extends Platform, Marks, Scene> {
  /** Unpacks the old fixture into `folder`, writes more with `release`, and stops the nodes. */
  write(release: Release, folder: string, basePort: number): Promise<Marks>;
  /** Returns the platform in `folder`, ready for `start`. */
  platformOf(release: Release, folder: string, basePort: number): Promise<Kind>;
  /** Starts the nodes, and waits until they serve. */
  openScene(platform: Kind, marks: Marks): Promise<Scene>;
  readonly observations: Observations<Scene>;
}
