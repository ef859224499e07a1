import type { IStore } from "@meridian/wire";
import type { Server } from "./server.ts";

/** The settings that the model follows. Undefined stands for any value. */
export type Settings = {
  readonly [Key in "home" | "port" | "quotaBytes" | "strictReads" | "allow"]?:
    | IStore[Key]
    | undefined;
};

/** What the model has under the name of a store. */
export interface Listing {
  readonly server: Server;
  readonly state: "serving" | "removed";
  readonly settings: Settings;
}

/** What a command makes of a listing, in one step. Undefined means that there is no store. */
export type Effect = (old: Listing | undefined) => Listing | undefined | "refused";

/** A command that has ended. An unknown one takes effect wholly, or not at all. */
export interface Ending {
  readonly effect: Effect;
  readonly outcome: "ok" | "refused" | "unknown";
}

/** All that some concurrent commands may leave of a listing. */
export function resultsOf(
  old: Listing | undefined,
  endings: readonly Ending[],
): readonly (Listing | undefined)[] {
  const later = endings.flatMap((first) => {
    const next = first.outcome === "refused" ? "refused" : first.effect(old);
    return next === "refused"
      ? []
      : resultsOf(
          next,
          endings.filter((it) => it !== first),
        );
  });
  return endings.some(({ outcome }) => outcome === "ok") ? later : [old, ...later];
}

/** Whether `store ls` agrees with a listing. */
export function agrees(listing: Listing | undefined, store: IStore | undefined): boolean {
  if (listing === undefined || store === undefined) return listing === store;
  const { server, state, settings } = listing;
  return Object.entries({ ...settings, state, protocol: server.protocol }).every(
    ([key, value]) => value === undefined || String(value) === String(store[key as keyof Settings]),
  );
}

/** The settings that `store ls` shows. */
export function settingsOf({ home, port, quotaBytes, strictReads, allow }: IStore): Settings {
  return { home, port, quotaBytes, strictReads, allow };
}

/** The effect of a command that changes some settings, if there is a store. */
export function changing(settings: Settings): Effect {
  return (old) => old && { ...old, settings: { ...old.settings, ...settings } };
}

/** The root of a store. */
export function rootOf(name: string): string {
  return `/stores/${name}`;
}
