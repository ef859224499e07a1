import type { Caller, CoordinationHandlers } from "@meridian/transport";
import {
  Consistency,
  type Encodable,
  errorCodeName,
  type IRequest,
  type IResponse,
  type IWatchResponse,
  MeridianError,
  Request,
  WatchKind,
} from "@meridian/wire";
import { expect, test } from "vitest";
import { Scene } from "../harness/index.ts";

const plan = { cluster: "global", voters: 3 };
const root = "meridian://shop/any/admin/root";
const web = "meridian://shop/any/client/web";
const verbs = ["read", "list", "write", "create", "delete", "watch", "lock", "admin"];

interface Rule {
  readonly prefix: string;
  readonly verbs: readonly string[];
}

const callerOf = (...identities: string[]): Caller => ({
  address: "10.0.0.1:1",
  identities,
  signal: new AbortController().signal,
  deadlineMs: 5_000,
});

/** Starts a group with a few nodes. The test chooses each client's identities. */
async function scene(seed: number) {
  const stage = new Scene(seed, [plan]);
  const group = await stage.group(plan);
  const leader = await group.led();
  const { coordination, changes } = leader.services();
  if (coordination === undefined || changes === undefined) throw new Error("no services");
  const ask = async (
    request: Encodable<IRequest>,
    ...identities: string[]
  ): Promise<Encodable<IResponse>> => {
    const whole = Request.decode(Request.encode(request));
    let response: Encodable<IResponse> | undefined;
    void Promise.resolve(coordination.execute(whole, callerOf(...identities))).then((executed) => {
      response = executed.response;
    });
    await stage.until("the request is answered", () => response !== undefined);
    return response ?? {};
  };
  const codeOf = async (...asked: Parameters<typeof ask>): Promise<string> => {
    const { error } = await ask(...asked);
    return error?.code === undefined ? "" : errorCodeName(error.code);
  };
  /** Grants these rules to `web`, and full access to `root`. `options` adds keys to the table. */
  const permitWith = async (options: object, ...rules: Rule[]): Promise<void> => {
    const data = Buffer.from(
      JSON.stringify({
        version: 1,
        ...options,
        roles: { root: [{ prefix: "/", verbs }], web: rules },
        bindings: [
          { role: "root", to: [root] },
          { role: "web", to: [web] },
        ],
      }),
    );
    const path = "/meridian/access";
    const isThere = leader.tree.stat(path) !== undefined;
    const write = isThere ? { set: { path, data, version: -1 } } : { create: { path, data } };
    expect(await codeOf(write, root)).toBe("");
  };
  const permit = (...rules: Rule[]): Promise<void> => permitWith({}, ...rules);
  for (const path of ["/global/a", "/global/a/b", "/global/a/b/c", "/global/a/d", "/global/e"]) {
    expect(await codeOf({ create: { path, data: Buffer.from(path) } })).toBe("");
  }
  return { stage, leader, coordination, changes, ask, codeOf, permit, permitWith };
}

const consistency = Consistency.EVENTUAL;

test("each read needs its verb, and does not tell whether a hidden node exists", async () => {
  const { codeOf, permit } = await scene(1);
  const onlyList = { prefix: "/global/e", verbs: ["list"] };
  await permit({ prefix: "/global/a", verbs: ["read"] }, onlyList);
  const reads = (path: string): Encodable<IRequest>[] => [
    { get: { path }, consistency },
    { exists: { path }, consistency },
    { getAccess: { path }, consistency },
    { children: { path }, consistency },
    { descendants: { path }, consistency },
  ];
  const codesOf = async (path: string, ...identities: string[]): Promise<string[]> => {
    const codes: string[] = [];
    for (const read of reads(path)) codes.push(await codeOf(read, ...identities));
    return codes;
  };
  const no = "PERMISSION_DENIED";
  expect(await codesOf("/global/a", web)).toEqual(["", "", "", no, no]);
  expect(await codesOf("/global/e", web)).toEqual([no, no, no, "", no]);
  expect(await codesOf("/global/none", web)).toEqual([no, no, no, no, no]);
  expect(await codesOf("/global/a")).toEqual([no, no, no, no, no]);
  expect(await codesOf("/global/a", root)).toEqual(["", "", "", "", ""]);
  expect(await codesOf("/global/a", "super:node")).toEqual(["", "", "", "", ""]);
  expect(await codeOf({ get: { path: "/meridian/zones" }, consistency })).toBe("");
});

test("lists tell of children that the caller may read, and of the way to such", async () => {
  const { ask, permit, leader } = await scene(2);
  await permit(
    { prefix: "/global", verbs: ["list"] },
    { prefix: "/global/a/b/c", verbs: ["read"] },
    { prefix: "/global/e", verbs: ["read"] },
  );
  const list = async (path: string): Promise<unknown> => {
    const { children } = await ask({ children: { path, withData: true }, consistency }, web);
    const found = children?.children?.map(({ path: name, data }) => {
      return [name, data === undefined ? undefined : Buffer.from(data).toString()];
    });
    return [children?.stat?.numChildren, ...(found ?? [])];
  };
  expect(await list("/global")).toEqual([2, ["a", undefined], ["e", "/global/e"]]);
  expect(await list("/global/a")).toEqual([1, ["b", undefined]]);
  expect(leader.tree.stat("/global/a")?.numChildren).toBe(2);
});

test("a page without a child that may be told is followed at once by the next", async () => {
  const { ask, permit } = await scene(3);
  await permit({ prefix: "/global", verbs: ["list"] }, { prefix: "/global/e", verbs: ["read"] });
  const page = { path: "/global", limit: 1 };
  const { children } = await ask({ children: page, consistency }, web);
  expect(children?.children?.map(({ path }) => path)).toEqual(["e"]);
});

test("a revocation ends open watches and streams of the caller, and only these", async () => {
  const { stage, leader, coordination, changes, permit, codeOf } = await scene(4);
  await permit({ prefix: "/global/a", verbs: ["read", "watch"] });
  const watch = (identity: string) => watchAs(coordination, identity);
  const follow = (identity: string, path: string) => {
    const opened = { error: undefined as Error | undefined, frames: 0 };
    const stream = {
      bufferedBytes: 0,
      send: () => {
        opened.frames += 1;
      },
      sendEncoded: () => undefined,
      close: (error?: Error) => {
        opened.error = error;
      },
    };
    const open = { consumer: "", region: "", from: undefined, ownOnly: false, unpacks: false };
    const frame = {
      open: { ...open, prefixes: [path], after: [] },
      creditBytes: 1_000_000,
      sentAtMs: 1,
      ranges: [],
    };
    changes.follow(stream, { ...callerOf(identity), isEncrypted: true }).onFrame(frame);
    return opened;
  };
  const streams = { web: follow(web, "/global/a"), root: follow(root, "/global/a") };
  expect(codeOfError(follow(web, "/global").error)).toBe("PERMISSION_DENIED");
  expect(codeOfError(watch("user:ann").error)).toBe("PERMISSION_DENIED");
  const watches = { web: watch(web), root: watch(root) };
  expect(await codeOf({ create: { path: "/global/a/f" } }, root)).toBe("");
  expect([watches.web.count, watches.root.count]).toEqual([1, 1]);
  await permit({ prefix: "/global/a", verbs: ["read"] });
  expect(await codeOf({ create: { path: "/global/a/g" } }, root)).toBe("");
  expect([watches.web.count, watches.root.count]).toEqual([1, 2]);
  expect(codeOfError(watches.web.error)).toBe("PERMISSION_DENIED");
  expect(watches.root.error).toBeUndefined();
  await stage.until("the stream has ended", () => streams.web.error !== undefined, 5_000);
  expect(codeOfError(streams.web.error)).toBe("PERMISSION_DENIED");
  expect(streams.root.error).toBeUndefined();
  expect(leader.sessions.watches.size).toBe(1);
});

/** Opens a watch on /global/a, and records its event count and error. */
function watchAs(coordination: CoordinationHandlers, identity: string) {
  const opened = { count: 0, error: undefined as Error | undefined };
  const stream = {
    bufferedBytes: 0,
    send: (sent: Encodable<IWatchResponse>) => {
      opened.count += sent.events?.events?.length ?? 0;
    },
    close: (error?: Error) => {
      opened.error = error;
    },
  };
  const kind = WatchKind.PERSISTENT_RECURSIVE;
  const request = { path: "/global/a", kind, withData: false, from: [] };
  coordination.watch(request, stream, callerOf(identity));
  return opened;
}

test("a node that is cut off goes by its rules for their grace period only", async () => {
  const { stage, leader, coordination, codeOf, permitWith } = await scene(5);
  await permitWith({ graceMs: 10_000 }, { prefix: "/global/a", verbs: ["read", "watch"] });
  const watches = [web, "super:node"].map((identity) => watchAs(coordination, identity));
  const read = { get: { path: "/global/a" }, consistency };
  stage.isolate(leader.place.node);
  await stage.run(8_000);
  expect(await codeOf(read, web)).toBe("");
  expect(watches.map(({ error }) => error)).toEqual([undefined, undefined]);
  await stage.run(4_000);
  expect(await codeOf(read, web)).toBe("PERMISSION_DENIED");
  expect(await codeOf(read, "super:node")).toBe("");
  expect(watches.map(({ error }) => codeOfError(error))).toEqual(["PERMISSION_DENIED", ""]);
  stage.heal();
  await stage.run(2_000);
  expect(await codeOf(read, web)).toBe("");
});

function codeOfError(error: Error | undefined): string {
  return error instanceof MeridianError ? error.code : "";
}
