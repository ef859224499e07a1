import type { Pinned } from "../routing/router.ts";
import type { RecipeClient } from "./recipe-context.ts";

/**
 * The client that recipes use. A provisional write can still be lost, so a recipe's writes go only
 * to their zone's home, unless the recipe passes `atHomeOnly: false` and tells its caller.
 */
export function writingAtHome(
  client: RecipeClient,
  traits: Pick<Pinned, "isForHold"> = {},
): RecipeClient {
  const usual = { atHomeOnly: true, ...traits };
  return {
    ...(client.runtime && { runtime: client.runtime }),
    get region() {
      return client.region;
    },
    get token() {
      return client.token;
    },
    create: (path, data, options) => client.create(path, data, { ...usual, ...options }),
    set: (path, data, options) => client.set(path, data, { ...usual, ...options }),
    delete: (path, options) => client.delete(path, { ...usual, ...options }),
    multi: (operations, options) => client.multi(operations, { ...usual, ...options }),
    get: (path, options) => client.get(path, options),
    exists: (path, options) => client.exists(path, options),
    children: (path, options) => client.children(path, options),
    watch: (path, options) => client.watch(path, options),
    observe: (token) => client.observe(token),
    onSession: (listener) => client.onSession(listener),
  };
}
