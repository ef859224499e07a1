import type { ZoneChange } from "@meridian/client";
import { expect, test } from "vitest";
import type { Call, Change, History, Round, Table } from "../history.ts";
import type { Kind } from "./finding.ts";
import { findingsOf } from "./judge.ts";

const [prefix, root, path] = ["/z", "/z/data", "/z/data/node"];
const roundMs = 100_000;
const fault = { fromMs: 1_900, toMs: 2_900 };

/** A history in brief. Call N begins at second N, and the zone has its home in apac. */
interface Sketch extends Partial<Pick<History, "watches" | "sightings" | "backups">> {
  readonly calls?: readonly Partial<Call>[];
  readonly zone?: ZoneChange;
  /** `to` holds the zone's settings after the round. */
  readonly rounds?: readonly (Partial<Round> & { readonly to?: ZoneChange })[];
  readonly isBystander?: boolean;
}

const node = (value: string, version = 0, revision = version + 1) => ({
  path,
  value,
  version,
  revision,
});
const create = { verb: "create", value: "a", nodes: [node("a")] } as const;
const set = { verb: "set", value: "b", nodes: [node("b", 1)] } as const;
const list = (...nodes: NonNullable<Call["nodes"]>) => ({ verb: "list", nodes }) as const;
const lock = (number: number, isShared = false) => ({ verb: "lock", number, isShared }) as const;
const job = (value: string, number: number) =>
  ({ verb: "create", mode: "sequential", value, path: `${root}/job-000000000${number}` }) as const;
const put = (settings: ZoneChange, outcome = "ok"): Change => ({
  way: "put",
  prefix,
  settings,
  outcome,
});
const move = (to: string): Change => ({ way: "move", prefix, to, outcome: "ok" });
const takeover: Change = { way: "takeover", prefix, lost: "apac", outcome: "ok" };
const compacted = { verb: "watch", outcome: "COMPACTED" } as const;
/** A value that ends in `?` is marked as maybe seen. */
const watched = (...values: readonly string[]): Sketch => {
  const events = values.map(([data, mark]) => {
    return { kind: data === "a" ? "created" : "changed", path, data, maybeSeen: !!mark } as const;
  });
  const watch = { name: "watch", root, omitted: [], fromMs: 0, toMs: Infinity, events };
  return { calls: [create, set, list(node("b", 1))], watches: [watch] };
};

/** Each case gives a wrong history, and a right one that differs in one detail. */
const cases: readonly (readonly [Kind, string, (isWrong: boolean) => Sketch])[] = [
  [
    "watch",
    "a watch repeats a value, though no takeover has lost the next",
    (isWrong) => ({
      ...watched("a", "b", "a"),
      rounds: [isWrong ? { fault } : { fault, changes: [takeover], to: { home: "us-west" } }],
    }),
  ],
  [
    "lost",
    "a node vanishes",
    (isWrong) => ({ calls: [create, isWrong ? list() : list(node("a"))] }),
  ],
  [
    "lost",
    "an ephemeral node ends before its session",
    (isWrong) => ({
      calls: [{ ...create, mode: "ephemeral" }, { verb: isWrong ? "unlock" : "close" }, list()],
    }),
  ],
  [
    "revived",
    "a deleted node returns",
    (isWrong) => ({
      calls: [create, { verb: "delete" }, isWrong ? list(node("a")) : list()],
    }),
  ],
  [
    "value",
    "a failed write applies",
    (isWrong) => ({
      calls: [create, { ...set, outcome: isWrong ? "DEADLINE" : "UNKNOWN" }, list(node("b", 1))],
      rounds: [{ fault }],
    }),
  ],
  [
    "value",
    "a takeover loses a write with acks",
    (isWrong) => ({
      zone: { acks: isWrong ? 1 : "async" },
      calls: [create, set, list(node("a"))],
      rounds: [
        { fault, changes: [takeover], to: { home: "eu-west", acks: isWrong ? 1 : "async" } },
      ],
    }),
  ],
  [
    "version",
    "a write counts twice",
    (isWrong) => ({ calls: [create, { ...set, nodes: [node("b", isWrong ? 2 : 1)] }] }),
  ],
  [
    "version",
    "a version starts again",
    (isWrong) => ({ calls: [create, set, list(node("b", isWrong ? 0 : 1, 2))] }),
  ],
  [
    "revision",
    "a revision falls",
    (isWrong) => ({ calls: [create, { ...set, nodes: [node("b", 1, isWrong ? 0 : 9)] }] }),
  ],
  [
    "acl",
    "an ACL vanishes",
    (isWrong) => ({ calls: [{ verb: "trespass", outcome: isWrong ? "ok" : "PERMISSION_DENIED" }] }),
  ],
  [
    "lifetime",
    "an ephemeral node outlives its session",
    (isWrong) => ({
      calls: [
        { ...create, mode: "ephemeral" },
        { verb: "close" },
        isWrong ? list(node("a")) : list(),
      ],
    }),
  ],
  [
    "counter",
    "a counter starts again",
    (isWrong) => ({ calls: [{ verb: "add" }, { verb: "count", number: isWrong ? 0 : 1 }] }),
  ],
  [
    "sequence",
    "a name repeats",
    (isWrong) => ({ calls: [job("a", 1), job("b", isWrong ? 1 : 2)] }),
  ],
  ["token", "a token falls", (isWrong) => ({ calls: [lock(5), lock(isWrong ? 4 : 6)] })],
  ["lock", "two clients hold a lock", (isWrong) => ({ calls: [lock(5), lock(6, isWrong)] })],
  ["watch", "an event is skipped", (isWrong) => (isWrong ? watched("b") : watched("a", "b"))],
  ["watch", "a watch falls silent", (isWrong) => (isWrong ? watched("a") : watched("a", "b"))],
  ["watch", "an event repeats", (isWrong) => watched("a", "b", ...(isWrong ? ["b"] : []))],
  ["watch", "a repeat is not marked", (isWrong) => watched("a", "b", isWrong ? "b" : "b?")],
  [
    "watch",
    "marked repeats end with an old value",
    (isWrong) => watched("a", "b", "a?", ...(isWrong ? [] : ["b?"])),
  ],
  [
    "error",
    "a watch ends after the fault is over",
    (isWrong) => ({
      calls: isWrong ? [create, set, compacted] : [create, compacted],
      rounds: [{ fault }],
    }),
  ],
  [
    "error",
    "a zone with a home has no locks",
    (isWrong) => ({
      calls: [{ verb: "lock", outcome: "UNSUPPORTED" }],
      zone: isWrong ? {} : { consistency: "eventual" },
    }),
  ],
  [
    "bystander",
    "another zone's change ends a watch",
    (isWrong) => ({
      isBystander: true,
      calls: [create, compacted],
      rounds: [isWrong ? { changes: [{ ...put({}), prefix: "/other" }] } : { fault }],
    }),
  ],
  [
    "setting",
    "one of two concurrent puts is undone",
    (isWrong) => ({
      rounds: [
        {
          changes: [put({ acks: 1 }), put({ edge: "none" })],
          to: { edge: "none", acks: isWrong ? "async" : 1 },
        },
      ],
    }),
  ],
  [
    "setting",
    "a move through a group drops acks",
    (isWrong) => ({
      zone: { acks: 1 },
      rounds: [
        { changes: [move("red")], to: { consistency: "strict", home: "red", replicate: "all" } },
        { changes: [move("apac")], to: isWrong ? {} : { acks: 1 } },
      ],
    }),
  ],
  [
    "setting",
    "a restore drops acks",
    (isWrong) => ({
      zone: { acks: 1 },
      rounds: [
        {
          changes: [{ way: "restore", prefix: "/", outcome: "ok" }],
          to: isWrong ? {} : { acks: 1 },
        },
      ],
    }),
  ],
  [
    "refusal",
    "a refused put applies",
    (isWrong) => ({
      rounds: [
        {
          fault,
          changes: [put({ acks: 1 }, isWrong ? "BAD_ARGUMENTS" : "UNKNOWN")],
          to: { acks: 1 },
        },
      ],
    }),
  ],
  [
    "stuck",
    "a takeover is refused although there is a copy",
    (isWrong) => ({
      zone: isWrong ? {} : { residency: ["apac"] },
      rounds: [{ fault, changes: [{ ...takeover, outcome: "BAD_ARGUMENTS" }] }],
    }),
  ],
  [
    "stuck",
    "a move is rolled back for another cause than its rival",
    (isWrong) => {
      const to = { home: "us-west" };
      const why = isWrong ? "apac has received only 1 of the 2 znodes" : "the move was cancelled";
      const message = `it remains in us-west, which accepts writes again: ${why}`;
      const rollback = { ...move("apac"), outcome: "REGION_UNAVAILABLE", message };
      return { rounds: [{ to, changes: [put(to), rollback] }] };
    },
  ],
  [
    "stuck",
    "the refusal of a move is in doubt, though no residency has narrowed",
    (isWrong) => {
      const to = { home: "us-west", ...(!isWrong && { residency: ["us-west"] }) };
      const doubt = { ...move("us-west"), outcome: "UNKNOWN", cause: "BAD_ARGUMENTS" };
      return { rounds: [{ to, changes: [put(to), doubt] }] };
    },
  ],
  [
    "residency",
    "a witness gets restricted values",
    (isWrong) => ({
      zone: { residency: isWrong ? ["apac"] : ["apac", "eu-west"] },
      sightings: [
        { root, node: "w", region: "eu-west", isWitness: true, writtenIn: 0, foundIn: 0 },
      ],
    }),
  ],
  [
    "backup",
    "a backup has an old value",
    (isWrong) => ({
      calls: [create, set, list(node("b", 1))],
      backups: [{ root, source: "red", values: new Map([[path, isWrong ? "a" : "b"]]) }],
    }),
  ],
];

test.each(cases)("the judge reports %s if %s", (kind, _, sketch) => {
  expect(findingsOf(historyOf(sketch(false)))).toEqual([]);
  expect(findingsOf(historyOf(sketch(true))).map((finding) => finding.kind)).toEqual([kind]);
});

test("the takeover of a template excuses its lost home, but not in a zone of its own", () => {
  const entry = (at: string, home: string) => ({ prefix: at, consistency: "regional", home });
  const findingsBeside = (...own: Table) => {
    const tableOf = (home: string) => [entry("/z/{region}", home), entry("/", "apac"), ...own];
    const tables = { before: tableOf("apac"), after: tableOf("eu-west") };
    const rounds = [{ fault, changes: [{ ...takeover, prefix: "/z/{region}" }], ...tables }];
    const history = historyOf({ calls: [create, set, list(node("a"))], rounds });
    return findingsOf(history).map(({ kind }) => kind);
  };
  expect(findingsBeside()).not.toContain("value");
  expect(findingsBeside(entry(root, "apac"))).toContain("value");
});

function historyOf(sketch: Sketch): History {
  const { calls = [], rounds = [{}], zone = {}, isBystander = false } = sketch;
  const tableOf = (settings = zone): Table => [
    { prefix: "/", consistency: "strict" },
    { prefix, consistency: "regional", home: "apac", ...settings },
  ];
  return {
    plots: [{ root, use: "full", isBystander }],
    rounds: rounds.map((round, at) => {
      const tables = { before: tableOf(rounds[at - 1]?.to), after: tableOf(round.to) };
      return { fromMs: at * roundMs, toMs: (at + 1) * roundMs, changes: [], ...tables, ...round };
    }),
    calls: calls.map((call, at) => {
      const span = { fromMs: (at + 1) * 1_000, toMs: (at + 1) * 1_000 + 10 };
      return { verb: "read", root, path, region: "apac", outcome: "ok", ...span, ...call };
    }),
    watches: sketch.watches ?? [],
    sightings: sketch.sightings ?? [],
    backups: sketch.backups ?? [],
  };
}
