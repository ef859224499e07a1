import {
  Consistency,
  CoordinationService,
  type Encodable,
  type Method,
  RecipesService,
  WatchKind,
} from "@meridian/wire";

import { EtcdClient } from "../peers/etcd-client.ts";
import type { Caller, Target } from "./caller.ts";

/** The session outlasts the row of locks, so it needs no keep-alives. */
const sessionMs = 60_000;

/** Calls Meridian as generated stubs do, on the kind of connection that etcd's caller has. */
export async function openPlain({ address }: Target): Promise<Caller> {
  const client = await EtcdClient.connect([address], 0);
  const call = async <In, Out>(method: Method<In, Out>, request: Encodable<In>): Promise<Out> => {
    const bytes = Buffer.from(method.request.encode(request));
    return method.response.decode(await client.ask(method.path, bytes));
  };
  const { create, exists, get, set, watch } = CoordinationService;
  let opened: { readonly session: string; readonly usedAtMs: number } | undefined;
  const sessionAt = async (path: string): Promise<string> => {
    const isFresh = opened !== undefined && performance.now() - opened.usedAtMs < sessionMs / 2;
    const { session } =
      opened && isFresh
        ? opened
        : await call(RecipesService.openSession, { path, timeoutMs: sessionMs });
    opened = { session, usedAtMs: performance.now() };
    return session;
  };
  return {
    create: (path, data) =>
      call(create, { create: { path, data } }).catch(async (error: unknown) => {
        const { response } = await call(exists, { exists: { path } });
        if (response?.exists?.stat === undefined) throw error;
      }),
    write: (path, data) => call(set, { set: { path, data }, anyVersion: true }),
    async read(path, mayBeStale) {
      const options = mayBeStale ? { consistency: Consistency.REGIONAL } : {};
      const { response } = await call(get, { get: { path }, options });
      return response?.node?.data.byteLength ?? 0;
    },
    async lock(path) {
      const session = await sessionAt(path);
      const { fencingToken } = await call(RecipesService.lock, { path, session });
      await call(RecipesService.unlock, { path, session, fencingToken });
    },
    watch: (path, onEvent, withData) =>
      new Promise<void>((onOpen) => {
        const send = client.stream(watch.path, (message) => {
          onOpen();
          watch.response
            .decode(message)
            .events?.events.forEach(({ data }) => onEvent(data.byteLength));
        });
        const request = watch.request.encode({
          watch: { path, kind: WatchKind.PERSISTENT, withData },
        });
        send(Buffer.from(request), true);
      }),
  };
}
