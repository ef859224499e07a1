import type { Backend, BackendConnection, BackendListener } from "@meridian/region";

import { connectToAny, type ServerPlace } from "../sources/source-place.ts";
import type { BackendOptions } from "./note.ts";

/** The steps for connecting to one kind of backend. */
export interface Opening<Connection extends Disposable> {
  readonly connect: (place: ServerPlace) => Promise<Connection>;
  /** Wraps the connection and starts reporting changes to `listener`. */
  readonly begin: (connection: Connection, listener: BackendListener) => Promise<BackendConnection>;
}

/** A backend whose connections end with the first failure. */
export function backendOf<Connection extends Disposable>(
  { name, root, place }: BackendOptions,
  traits: Omit<Backend, "name" | "root" | "connect">,
  { connect, begin }: Opening<Connection>,
): Backend {
  return {
    name,
    root,
    ...traits,
    async connect(listener) {
      const connection = await connectToAny(await place(), connect);
      try {
        return await begin(connection, listener);
      } catch (error) {
        connection[Symbol.dispose]();
        throw error;
      }
    },
  };
}
