/** Each kind of fault that the system tests inject is named, and the healthy rest stays good. */
import { expect, test } from "vitest";

import { backendRoots } from "../src/backend-roots.ts";
import { fleetHealth, type FleetHealth } from "../src/health/fleet-health.ts";
import { type Faults, polledFleet, type Said } from "./polled-fleet.ts";

interface Case extends Faults {
  /** The parts that are bad, and those that are not known. All others must be good. */
  readonly bad?: string;
  readonly unknown?: string;
  /** All findings, in order. */
  readonly says: readonly string[];
  /** The responding nodes that are not ready. */
  readonly unready?: string;
}

const never = 2 ** 40;
const leaderless: Said = { state: "candidate", leader: "", ageMs: 40_000 };
const held: Said = { ...leaderless, heldBy: "primary" };
const elected: Said = { state: "leader", leader: "g2", term: 2 };
const isolated: Said = { partitionState: "ISOLATED" };
const etcd = { name: "etcd://e", root: "/b/etcd", state: "connected", authority: "etcd://e" };
const [refused, late] = ["connection refused", "no response before the deadline"];
const cutOff = "is cut off from the global tier: strict writes are unavailable in that region";
const repair = "will not return, run `meridian zone move /b --lost --yes`";
const strandedInB = [
  `the zone /b is stranded in b; if b ${repair}`,
  "the zone /kept is stranded in b",
];
const alarm = (kind: string): Said => ({ alarms: [{ kind, text: `a2 has ${kind}` }] });
const copiesInB = "b<a b<c b<global";

const cases: Readonly<Record<string, Case>> = {
  "no fault": { says: [] },
  "a busy leader, far ahead in entries": { said: { a1: { commitIndex: 900_000 } }, says: [] },
  "a folder that no purge reaches": {
    said: { a2: { unpurged: ["abandoned-1"] } },
    says: [
      "a2 may keep restricted data in the folder abandoned-1, which is never purged: " +
        "delete it when it is no longer needed",
    ],
  },
  "a follower that has just started": {
    said: { a2: { uptimeMs: 900, ageMs: never } },
    unknown: "a2",
    unready: "a2",
    says: [],
  },
  "a region that has just started": {
    said: { b1: { ...isolated, uptimeMs: 900, mirrors: [], unmirrored: ["global", "a", "c"] } },
    unknown: copiesInB,
    says: [],
  },
  "a killed follower": {
    killed: ["a2"],
    unheard: ["a2"],
    bad: "a2",
    says: [`a2 is not responding: ${refused}`],
  },
  "a paused follower": {
    silent: ["a2"],
    unheard: ["a2"],
    bad: "a2",
    says: [`a2 is not responding: ${late}; its leader does not hear it either`],
  },
  "a firewall between the caller and a follower": {
    killed: ["a2"],
    unknown: "a2",
    says: [`a2 is not responding: ${refused}; its leader still hears it`],
  },
  "a paused leader, before the election": {
    silent: ["g1"],
    unknown: "g1 global / failover",
    says: [
      "it is not known whether global can accept writes: its leader g1 is not responding; " +
        "it was current a moment ago",
      `g1 is not responding: ${late}`,
    ],
  },
  "a leadership hold": { said: { g1: { heldBy: "primary" } }, bad: "failover", says: [] },
  "a lost witness": {
    killed: ["g3"],
    unheard: ["g3"],
    bad: "g3 failover",
    says: [`g3 is not responding: ${refused}`],
  },
  "a slow region": {
    silent: ["b1", "g2"],
    unknown: `g2 b1 b ${copiesInB} /b /kept failover`,
    says: [`the state of b is not known: none of its 2 nodes is responding: ${late}`],
  },
  "a killed region": {
    killed: ["b1", "g2"],
    unheard: ["g2"],
    stale: ["*<b"],
    bad: "g2 b1 b a<b c<b /b /kept failover",
    unknown: copiesInB,
    says: [`b is down: none of its 2 nodes is responding: ${refused}`, ...strandedInB],
  },
  "a region that is cut off, seen from outside": {
    silent: ["b1", "g2"],
    unheard: ["g2"],
    stale: ["*<b"],
    bad: "g2 a<b c<b /b /kept failover",
    unknown: `b1 b ${copiesInB}`,
    says: [
      `the state of b is not known: none of its 2 nodes is responding: ${late}`,
      ...strandedInB,
    ],
  },
  "a region that is cut off, seen from inside": {
    silent: ["a", "c", "e", "g1", "g3"],
    stale: ["b<*"],
    said: { b1: isolated, g2: leaderless },
    bad: copiesInB,
    unknown:
      "g1 g2 g3 a1 a2 a3 c1 e1 global a c a<global a<b a<c c<global c<a c<b " +
      "/ /a /c /safe failover",
    unready: "g2",
    says: [
      `the state of a is not known: none of its 5 nodes is responding: ${late}`,
      `the state of c is not known: none of its 2 nodes is responding: ${late}`,
      "it is not known whether global can accept writes: a majority of its voters is not " +
        "responding; it was last current 40 s ago",
      `b ${cutOff}`,
      "the mirrors of global, a, c in b are up to 40 s old",
    ],
  },
  "a region that is cut off, seen from both sides": {
    stale: ["c<*", "*<c"],
    unheard: ["g3"],
    said: { c1: isolated, g3: leaderless },
    bad: "g3 c<global c<a c<b a<c b<c /safe failover",
    unready: "g3",
    says: [
      "too few regions can acknowledge writes in the zone /safe (acks: 1)",
      `c ${cutOff}`,
      "the mirrors of c in a, b are up to 40 s old",
      "the mirrors of global, a, b in c are up to 40 s old",
      "g3 knows no leader of global",
    ],
  },
  "a one-way cut": { stale: ["b<a"], bad: "b<a", says: ["the mirror of a in b is 40 s old"] },
  "a link that never worked": {
    said: { b1: { mirrors: [], unmirrored: ["a"] } },
    bad: "b<a",
    says: ["b has no mirror of a yet"],
  },
  "a copy in progress": {
    said: { b1: { mirrors: [{ origin: "a", copying: true, copiedNodes: 7 }] } },
    bad: "b<a",
    says: ["the mirror of a in b is resyncing: 7 znodes have arrived"],
  },
  "a follower behind a slow link": {
    said: { a3: { ageMs: 25_000 } },
    bad: "a3",
    unready: "a3",
    says: ["a3 is 25 s behind a"],
  },
  "a follower that is far behind, and reports no age": {
    said: { a1: { commitIndex: 20_100 }, a3: { ageMs: 0 } },
    bad: "a3",
    says: ["a3 is 20000 entries behind a"],
  },
  "a follower that needs a snapshot": {
    said: { a1: { members: [{ node: "a3", state: "snapshot", active: true }] } },
    bad: "a3",
    says: ["a3 is behind a, and is receiving a snapshot"],
  },
  "a node without room for connections": {
    said: { a2: alarm("connections-full") },
    bad: "a2",
    says: ["a2 has connections-full"],
  },
  "a stale edge": {
    said: { e1: { ageMs: 25_000 } },
    bad: "e1",
    says: ["the edge e1 is stale: its mirror of a is 25 s old"],
  },
  "a killed majority of a region": {
    killed: ["a2", "a3"],
    stale: ["*<a"],
    said: { a1: leaderless, e1: { ageMs: 40_000 } },
    bad: "a2 a3 e1 a b<a c<a /a",
    unknown: "a1",
    unready: "a1",
    says: [
      "a has no leader: it cannot accept writes",
      `the zone /a is stranded in a; if a ${repair.replace("/b", "/a")}`,
      `a2 is not responding: ${refused}`,
      `a3 is not responding: ${refused}`,
      "the edge e1 is stale: its mirror of a is 40 s old",
    ],
  },
  "two killed groups of the global tier": {
    killed: ["g1", "g3"],
    stale: ["*<global"],
    said: { g2: leaderless, a: isolated, b: isolated, c: isolated },
    bad: "g1 g3 global a<global b<global c<global / failover",
    unknown: "g2",
    unready: "g2",
    says: [
      "global has no leader: it cannot accept writes",
      "the zone / is stranded in global; if global will not return, run " +
        "`meridian global force-promote --accept-loss --region b`",
      `g1 is not responding: ${refused}`,
      `g3 is not responding: ${refused}`,
    ],
  },
  "a killed group that holds leadership": {
    killed: ["g1"],
    stale: ["*<global"],
    said: { g2: held, g3: held, a: isolated, b: isolated, c: isolated },
    bad: "g1 global a<global b<global c<global / failover",
    unknown: "g2 g3",
    unready: "g2 g3",
    says: [
      "global has no leader: it cannot accept writes",
      "the zone / is stranded in global; if global will not return, run `meridian global release`",
      `g1 is not responding: ${refused}`,
    ],
  },
  "a deposed leader that does not know it": {
    unheard: ["g1"],
    said: { g1: { ageMs: 25_000 }, g2: elected, g3: { leader: "g2", term: 2 } },
    bad: "g1 failover",
    unready: "g1",
    says: ["g1 is 25 s behind global"],
  },
  "a stalled disk": {
    said: { a2: alarm("disk-stalled") },
    bad: "a2",
    unready: "a2",
    says: ["a2 has disk-stalled"],
  },
  "a dispute": {
    said: {
      a1: { alarms: [{ kind: "data-differs", text: "a1 has data-differs" }] },
      a2: alarm("data-differs"),
    },
    bad: "a1 a2 a /a",
    unready: "a1 a2",
    says: [
      "a serves nothing until you replace the member with the wrong data",
      "a1 has data-differs",
      "a2 has data-differs",
    ],
  },
  "a disk that runs low": { said: { a2: alarm("disk-low") }, says: ["a2 has disk-low"] },
  "a slow disk": { said: { a2: alarm("disk-slow") }, bad: "a2", says: ["a2 has disk-slow"] },
  "a region that delays writes": {
    said: { a2: alarm("reader-slow") },
    says: ["a2 has reader-slow"],
  },
  "DNS that fails": { said: { a2: alarm("dns-failing") }, says: ["a2 has dns-failing"] },
  "DNS that leaves a member behind": {
    said: { a2: { ...alarm("dns-failing"), ageMs: 25_000 } },
    bad: "a2",
    unready: "a2",
    says: ["a2 has dns-failing", "a2 is 25 s behind a"],
  },
  "a full memory": {
    said: { a: { writeRefusal: "a is full" }, a2: alarm("memory-full") },
    bad: "a2 a /a",
    says: ["a is full", "a2 has memory-full"],
  },
  "a clock that jumped": {
    said: { a2: { clockAheadMs: -3_600_000 } },
    bad: "a2",
    says: ["the clock of a2 is 60 min behind its cluster; check its time source"],
  },
  "damaged files": {
    said: { a2: alarm("files-damaged") },
    bad: "a2",
    says: ["a2 has files-damaged"],
  },
  "a damaged log": {
    said: { a2: { recovering: true } },
    bad: "a2",
    unready: "a2",
    says: ["a2 has lost part of its log, and is catching up"],
  },
  "a wiped member that rejoins": {
    said: { a2: { state: "learner" } },
    unready: "a2",
    says: ["a2 is a learner: it has no vote in a yet"],
  },
  "a backend that is away": {
    said: { b1: { backends: [{ ...etcd, state: "away", reason: "no answer" }] } },
    bad: "/b",
    says: ["b cannot use etcd://e, the primary backend for /b/etcd: no answer"],
  },
  "a node of another platform": {
    said: { "": { platform: "ours" }, c1: { platform: "theirs" } },
    says: ["c1 belongs to another platform (theirs)"],
  },
  "a region that was away too long": {
    said: { a: { away: ["c"] } },
    says: ["c was disconnected for too long and will resync the eventual zones when it returns"],
  },
  "an upgrade that is under way": {
    said: { a1: { lacking: ["values"], laggingMembers: ["a2"] } },
    says: ["a runs mixed versions: it cannot be finalized until a2 is upgraded"],
  },
};

test.each(Object.entries(cases))("%s: the model says so, and no more", (_, expected) => {
  const health = fleetHealth(polledFleet(expected));
  expect({
    says: health.findings.map(({ text }) => text),
    bad: partsThatAre("bad", health),
    unknown: partsThatAre("unknown", health),
    unready: health.nodes.flatMap(({ node, isReady }) => (isReady === false ? [node] : [])),
  }).toEqual({
    says: expected.says,
    bad: words(expected.bad),
    unknown: words(expected.unknown),
    unready: words(expected.unready),
  });
});

test.each([
  ["no fault", "good"],
  ["a disk that runs low", "good"],
  ["a follower that has just started", "unknown"],
  ["a slow region", "unknown"],
  ["a one-way cut", "bad"],
  ["a backend that is away", "bad"],
])("with %s, the platform as a whole is %s", (name, verdict) => {
  expect(fleetHealth(polledFleet(cases[name])).verdict).toBe(verdict);
});

test("zones are not known without a zone table", () => {
  expect(fleetHealth({ ...polledFleet(), zones: undefined }).zones).toBeUndefined();
});

test("a root that has failed over is one finding, however many backends it has", () => {
  const record = { authority: "meridian", epoch: 2, successor: etcd.name, obstacle: "the dwell" };
  const backends = [etcd, { ...etcd, name: "etcd://f", waiting: 7 }].map((backend) => {
    return { ...backend, ...record };
  });
  const fleet = polledFleet({ said: { b1: { backends } } });
  expect(fleetHealth(fleet).findings).toMatchObject([
    { text: "meridian is the primary backend for /b/etcd instead of etcd://e" },
  ]);
  const stores = [
    { name: "meridian", role: "authority" },
    { name: etcd.name, role: "standby" },
    { name: "etcd://f", role: "standby", waiting: 7 },
  ];
  expect(backendRoots(fleet)).toMatchObject([{ region: "b", ...record, stores }]);
});

test("a backend with credentials whose root is open is a notice", () => {
  const fleet = polledFleet({ said: { b1: { backends: [{ ...etcd, open: true }] } } });
  expect(fleetHealth(fleet).findings).toMatchObject([{ kind: "open", isNotice: true }]);
});

test("what a deposed leader says of the authority is ignored", () => {
  const a1 = { backends: [{ ...etcd, authority: "meridian", epoch: 2, successor: etcd.name }] };
  const a2 = { leader: "a2", state: "leader", term: 2, backends: [{ ...etcd, epoch: 3 }] };
  const fleet = polledFleet({ said: { a1, a2 } });
  expect(fleetHealth(fleet).findings).toEqual([]);
  expect(backendRoots(fleet)).toMatchObject([{ epoch: 3, stores: [{ role: "authority" }] }]);
});

function partsThatAre(wanted: string, health: FleetHealth): readonly string[] {
  const parts = [
    ...health.nodes.map((it) => ({ ...it, name: it.node })),
    ...health.clusters,
    ...health.mirrors.map((it) => ({ ...it, name: `${it.region}<${it.origin}` })),
    ...(health.zones ?? []).map((it) => ({ ...it, name: it.prefix })),
    { ...health.failover, name: "failover" },
  ];
  return parts.flatMap(({ name, verdict }) => (verdict === wanted ? [name] : [])).toSorted();
}

function words(text = ""): readonly string[] {
  return text === "" ? [] : text.split(" ").toSorted();
}

test("finalizing is not advised while members of unknown versions are silent", () => {
  const fleet = polledFleet({ silent: ["a1", "a3"], said: { a2: { lacking: ["values"] } } });
  expect(fleetHealth(fleet).findings.at(-1)?.text).toBe(
    "the upgrade of a is not finalized, and not all members are responding",
  );
});

test("a silent member is not said to run another version", () => {
  const a1 = { lacking: ["values"], laggingMembers: ["a3"] };
  expect(fleetHealth(polledFleet({ silent: ["a3"], said: { a1 } })).findings.at(-1)?.text).toBe(
    "the upgrade of a is not finalized, and not all members are responding",
  );
});

test.each([
  ["0.5.0", ["named-releases"], ["a2"]],
  ["0.6.0", ["named-releases"], []],
  ["0.6.0", [], ["a2"]],
])("a node of %s beside clusters that lack %j is named: %j", (version, lacking, named) => {
  const said = { "": { version: "0.7.0", lacking }, a2: { version } };
  const { findings } = fleetHealth(polledFleet({ said }));
  const found = findings.filter(({ text }) => text.includes("install 0.7.0 on it"));
  expect(found.map(({ subject }) => subject)).toEqual(named);
});
