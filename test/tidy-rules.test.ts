/**
 * Tests each rule of `tidy.test.ts` against planted violations, because a rule that catches nothing
 * would pass silently.
 */
import { expect, test } from "vitest";
import { dependencyBreaches } from "./tidy/dependencies.ts";
import { circleBreaches } from "./tidy/circles.ts";
import { clusterNameBreaches } from "./tidy/clusters.ts";
import { commandBreaches } from "./tidy/commands.ts";
import { docstringBreaches } from "./tidy/docstrings.ts";
import {
  allowanceBreaches,
  floorBreaches,
  floorTableBreaches,
  sdkBreaches,
} from "./tidy/floors.ts";
import { crowdBreaches, readmeBreaches, topLevelBreaches } from "./tidy/layout.ts";
import { livenessBreaches, unusedEntryBreaches } from "./tidy/liveness.ts";
import { declarationBreaches, pathBreaches, twinBreaches } from "./tidy/names.ts";
import { packingBreaches } from "./tidy/packing.ts";
import { injectionBreaches, purityBreaches } from "./tidy/purity.ts";
import { releaseBreaches } from "./tidy/releases.ts";
import { sizeBreaches } from "./tidy/sizes.ts";
import { type Source, parse } from "./tidy/syntax.ts";
import { cellBreaches } from "./tidy/tables.ts";
import { habitBreaches, noteBreaches, skipBreaches } from "./tidy/wording.ts";

const source = (path: string, text: string): Source => parse({ path, text });
const later = `TO${"DO"}`;

test.each([
  ["import { x } from '@meridian/storage';", "consensus may not import @meridian/storage"],
  ["import type { x } from '@meridian/tree';", "consensus may not import @meridian/tree"],
  ["export * from '@meridian/wire';", "consensus may not import @meridian/wire"],
  ["const x = import('node:fs');", "consensus is pure and may not import node:fs"],
  ["type X = import('long').Long;", "consensus is pure and may not import long"],
  [
    "import '../test/x.ts';",
    "packages/consensus/test/x.ts lies outside of packages/consensus/src/",
  ],
  [
    "import '../../tree/src/x.ts';",
    "packages/tree/src/x.ts lies outside of packages/consensus/src/",
  ],
])("a pure package is stopped at %s", (text, what) => {
  const found = floorBreaches(source("packages/consensus/src/a.ts", `\n${text}`));
  expect(found).toEqual([`packages/consensus/src/a.ts:2: ${what}`]);
});

test("a client imports no server package, a tier no other tier", () => {
  const text = "import '@meridian/wire';\nimport '@meridian/replica';\nimport 'node:fs';";
  expect(floorBreaches(source("packages/client/src/a.ts", text))).toEqual([
    "packages/client/src/a.ts:2: client may not import @meridian/replica",
  ]);
  expect(floorBreaches(source("packages/edge/src/a.ts", "import '@meridian/region';"))).toEqual([
    "packages/edge/src/a.ts:1: edge may not import @meridian/region",
  ]);
});

test.each([
  ["server", "const sdk = import('@meridian/client');", 1],
  ["backup", "import { type Meridian, nullData } from '@meridian/client';", 1],
  ["backup", "import type { Meridian } from '@meridian/client';", 0],
  ["calls", "import { PositionMap } from '@meridian/client/rules';", 0],
  ["migrate", "import { connect } from '@meridian/client';", 0],
])("the SDK stays out of servers: %s, %s", (name, text, count) => {
  expect(sdkBreaches(source(`packages/${name}/src/a.ts`, text))).toHaveLength(count);
});

test("a class name occurs once, whether it is exported or not", () => {
  const one = source("packages/a/src/a.ts", "export class Router {}\nexport class Queue {}");
  const other = source("packages/b/src/b.ts", "interface Queue {}\nclass Router {}");
  expect(twinBreaches([one, other])).toEqual([
    "packages/b/src/b.ts:2: packages/a/src/a.ts has a class Router too",
  ]);
});

test("a test imports what it likes, but by name", () => {
  const text = "import '@meridian/cli';\nimport '../src/b.ts';\nimport '../../wire/src/b.ts';";
  expect(floorBreaches(source("packages/merge/test/a.test.ts", text))).toEqual([
    "packages/merge/test/a.test.ts:3: import @meridian/wire by its name, not by its path",
  ]);
});

test.each([
  ["const x = Date.now();", "Date"],
  ["const x = new Date();", "Date"],
  ["const x = Math.random();", "Math.random"],
  ["setTimeout(() => {}, 1);", "setTimeout"],
  ["const x = performance.now();", "performance"],
  ["const x = process.env;", "process"],
  ["const x = { Promise };", "Promise"],
  ["let x: Promise<void>;", "Promise"],
  ["async function f() {}", "async function"],
  ["class A { async f() {} }", "async function"],
  ["const x = await f();", "await"],
  ["const x = a.localeCompare(b);", ".localeCompare"],
])("time, chance and waiting are seen in %s", (text, what) => {
  const found = purityBreaches(source("packages/tree/src/a.ts", text));
  expect(found).toContain(`packages/tree/src/a.ts:1: ${what} in pure tree`);
  expect(purityBreaches(source("packages/edge/src/a.ts", text))).toEqual([]);
});

test("a driver makes its own time and chance in one file only", () => {
  const text = "const x = Date.now();\nawait f(setTimeout);\nprocess.exit();";
  expect(injectionBreaches(source("packages/replica/src/replica.ts", text))).toEqual([
    "packages/replica/src/replica.ts:1: Date is not taken as an argument",
    "packages/replica/src/replica.ts:2: setTimeout is not taken as an argument",
  ]);
  expect(injectionBreaches(source("packages/serving/src/clock.ts", text))).toEqual([]);
  expect(injectionBreaches(source("packages/cli/src/index.ts", text))).toEqual([]);
});

test("a word that is only a key is not the global of that name", () => {
  const text = "type A = { Date: number }; const x = { process: 1 }.process; // setTimeout\n";
  expect(purityBreaches(source("packages/tree/src/a.ts", text))).toEqual([]);
});

test("sizes are exact at their limits", () => {
  const body = (lines: number): string => `const f = () => {${"\n".repeat(lines - 1)}};\n`;
  const sizes = (text: string): string[] => sizeBreaches(source("a.ts", text));
  expect(sizes(body(70))).toEqual([]);
  expect(sizes(body(71))).toEqual(["a.ts:1: function of 71 lines, at most 70"]);
  expect(sizes("f();\n".repeat(700))).toEqual([]);
  expect(sizes("f();\n".repeat(701))).toEqual(["a.ts:701: file of 701 lines, at most 700"]);
  expect(sizes(`//${"é".repeat(98)}`)).toEqual([]);
  expect(sizes(`\n//${"é".repeat(99)}`)).toEqual(["a.ts:2: line of 101 columns, at most 100"]);
});

test("packed assignments are found, and a swap is not", () => {
  const text = `const [a, b] = [x, y];
let [{ c }, d = 1] = [x, y] as const;
if (x) [this.e, f] = [f, f + 1];
[list[i], list[j]] = [list[j], list[i]];
const [first, ...rest] = [...launcher, ...words];
const [low, high] = [x, y].map(round);`;
  expect(packingBreaches(source("a.ts", text))).toEqual(
    [1, 2, 3].map((line) => `a.ts:${line}: packed assignments: write one statement for each`),
  );
});

test("names without a meaning are refused", () => {
  expect(pathBreaches("packages/tree/src/path-utils.ts")).toHaveLength(1);
  expect(pathBreaches("packages/tree/src/common/path.ts")).toHaveLength(1);
  expect(pathBreaches("packages/tree/src/readIndex.ts")).toHaveLength(1);
  expect(pathBreaches("packages/tree/src/read-index.test.ts")).toEqual([]);
  expect(pathBreaches("packages/tree/README.md")).toEqual([]);
  const text =
    "class LogImpl {}\ninterface ILog {}\ntype Ids = 1;\nclass Log { _size = 0; #ok = 1; }";
  expect(declarationBreaches(source("a.ts", text))).toEqual([
    "a.ts:1: LogImpl has a suffix without meaning",
    "a.ts:2: ILog has an I in front",
    "a.ts:4: _size: write #size",
  ]);
});

test("an export without a docstring is found, also below another comment", () => {
  const text = `/** A. */
export const a = 1;
export const b = 1;
// no docstring
export type C = 1;
/** D. */
export function d(x: 1): void;
export function d(x: 2): void;
export function d(x: 1 | 2): void {}
export { e } from "./e.ts";
/** A docstring for something else. */
const f = 1;
export class G {}`;
  expect(docstringBreaches(source("a.ts", text))).toEqual([
    "a.ts:3: export b has no docstring",
    "a.ts:5: export C has no docstring",
    "a.ts:13: export G has no docstring",
  ]);
});

test("dependencies are compared with imports both ways", () => {
  const found = dependencyBreaches({
    name: "edge",
    packageJson: {
      path: "package.json",
      text: '{ "dependencies": {\n "@meridian/wire": "1",\n "long": "1" } }',
    },
    tsconfig: { path: "tsconfig.json", text: '{ "references": [\n{ "path": "../tree" }] }' },
    sources: [
      source("src/a.ts", "import 'node:fs';\nimport '@meridian/wire';\nimport 'level/x.js';"),
      source("src/b.ts", "import './c.ts';\nimport.meta.resolve('pino');"),
    ],
  });
  expect(found).toEqual([
    "src/a.ts:2: @meridian/wire is no reference in tsconfig.json",
    "src/a.ts:3: level is no dependency in package.json",
    "src/b.ts:2: pino is no dependency in package.json",
    "package.json:3: long is declared and not imported",
    "tsconfig.json:2: @meridian/tree is declared and not imported",
  ]);
});

test("what a bundled package needs and its bundler does not declare or bundle is found", () => {
  const packageJson = (dependencies: object, rest: object = {}): { path: string; text: string } => {
    return { path: "package.json", text: JSON.stringify({ dependencies, ...rest }, undefined, 1) };
  };
  const dependencies = { "@meridian/wire": "1", "@meridian/merge": "1", long: "1" };
  const found = dependencyBreaches({
    name: "client",
    packageJson: packageJson(dependencies, { bundleDependencies: ["@meridian/wire"] }),
    tsconfig: { path: "tsconfig.json", text: '{ "references": [{ "path": "../wire" }] }' },
    sources: [source("src/a.ts", "import '@meridian/wire';")],
    sisters: { wire: packageJson({ long: "1", pino: "1", "@meridian/merge": "1" }) },
  });
  expect(found).toEqual([
    "package.json:3: @meridian/wire is bundled, and long, which it needs, is not",
    "package.json:3: @meridian/wire needs pino",
    "package.json:3: @meridian/wire is bundled, and @meridian/merge, which it needs, is not",
  ]);
});

test("a test that is switched off without a reason is found", () => {
  const text = `test.skip("a", () => {});
describe.only("b", () => {});
test("c", ({ skip }) => {});
test("d", (context) => context.skip());
test("e", (context) => context.skip(isMissing, "needs etcd"));`;
  expect(skipBreaches(source("a.test.ts", text))).toEqual([
    "a.test.ts:1: .skip: skip from inside the test, with a reason",
    "a.test.ts:2: .only: skip from inside the test, with a reason",
    "a.test.ts:4: .skip( without a reason",
  ]);
});

test("a note to oneself is found in any text", () => {
  expect(noteBreaches({ path: "a.md", text: `x\n<!-- ${later}: y -->` })).toEqual([
    `a.md:2: ${later} left behind`,
  ]);
  expect(noteBreaches({ path: "a.sh", text: "mktemp /tmp/x.XXXXXX # todos" })).toEqual([]);
});

test("a circle of imports is found once, also when it is only of types", () => {
  const found = circleBreaches([
    source("packages/tree/src/a.ts", "import './b.ts';"),
    source("packages/tree/src/b.ts", "import type { C } from './inner/c.ts';"),
    source("packages/tree/src/inner/c.ts", "export * from '../a.ts'; import './d.ts';"),
    source("packages/tree/src/inner/d.ts", "import '@meridian/wire';"),
  ]);
  const others = "packages/tree/src/b.ts, packages/tree/src/inner/c.ts";
  expect(found).toEqual([`packages/tree/src/a.ts:1: is in a circle of imports with ${others}`]);
});

test("a folder with too many files of any kind is found, whatever lies below it", () => {
  const files = Array.from({ length: 30 }, (_, at) => `packages/tree/src/f${at}.ts`);
  expect(crowdBreaches([...files, "packages/tree/src/b/c.ts"])).toEqual([]);
  expect(crowdBreaches([...files, "packages/tree/src/g.txt"])).toEqual([
    "packages/tree/src:1: has 31 files, at most 30",
  ]);
});

test("folders without a README and strangers on the top level are found", () => {
  const paths = ["packages/README.md", "packages/tree/src/a.ts", "packages/tree/README.md"];
  expect(readmeBreaches(paths)).toEqual([]);
  expect(readmeBreaches([...paths, "test/tidy/a.ts", "protos/v1/x/a.proto"])).toEqual([
    "test/README.md:1: is missing",
    "test/tidy/README.md:1: is missing",
    "protos/README.md:1: is missing",
  ]);
  expect(topLevelBreaches(["scripts", ".ci", "LICENSE"])).toEqual(
    expect.arrayContaining([
      "scripts:1: does not belong on the top level",
      "README.md:1: is missing from the top level",
    ]),
  );
});

test("a sentence without a subject is found", () => {
  const words = [`/** ${"Of"} the record. */`, `// ${"Who"}${"ever"} reads it`, "// The reader"];
  expect(habitBreaches({ path: "a.ts", text: words.join("\n") })).toEqual([
    `a.ts:1: "/** ${"Of"}": name the subject, and write a whole sentence`,
    `a.ts:2: "Who${"ever"}": name the subject, and write a whole sentence`,
  ]);
});

test("a long table cell is found by its visible text, outside of code blocks", () => {
  const cells = (...lines: string[]): string[] =>
    cellBreaches({ path: "a.md", text: lines.join("\n") });
  const half = "x".repeat(30);
  const long = `| a | ${half}\\|${half} |`;
  expect(cells(`| **${half}**[\`${half}\`](b.md)   |`, `| ${"-".repeat(80)} |`)).toEqual([]);
  expect(cells("```", long, "```", long)).toEqual(["a.md:4: cell of 61 characters, at most 60"]);
});

test("a floor that is missing, unknown or too low is found", () => {
  const text = "| 1 | [`a`](a) |\n| 1 | [`b`](b) |\n| – | [`c`](c) |\n| 2 | [`d`](d) |";
  expect(floorTableBreaches({ path: "README.md", text }, { a: [], b: ["a"], c: [] })).toEqual([
    "README.md:1: c has no floor",
    "README.md:2: b may import a, which is not below it",
    "README.md:4: d has no allow-list",
  ]);
});

test("an allowance that no source uses is found", () => {
  const sources = [source("packages/c/src/c.ts", "import '@meridian/a/part';")];
  expect(allowanceBreaches(sources, { c: ["a", "b"] })).toEqual([
    "test/tidy/floors.ts:1: c never imports b",
  ]);
});

test.each([
  ['cluster === "global"', 1],
  ["globalCluster !== place.cluster", 1],
  ["owner === GLOBAL", 1],
  ['place.tier === "global"', 0],
])("%s counts as %i tests of a cluster's name", (text, count) => {
  expect(clusterNameBreaches(source("packages/serving/src/a.ts", text))).toHaveLength(count);
});

test.each([
  ["clock.after(50, again);", 1],
  ["await sleep(clock, 50);", 1],
  ["const delayMs = 50 * 2 ** failures;", 1],
  ["channel.members();", 1],
  ["new Liveness({ probe: () => channel.members() }); retry.later(again);", 0],
])("a user of the view with `%s` has %i breaches", (text, count) => {
  const user = `import { Watchdog } from "@meridian/transport"; ${text}`;
  expect(livenessBreaches(source("packages/client/src/a.ts", user))).toHaveLength(count);
});

test.each([
  ["const ceilingMs = holdMinMs * 2 ** Math.min(refusals, 8);", 1],
  ["pauseMs = Math.min(2 * pauseMs, pauseMaxMs);", 1],
  ["pauseMs *= 2;", 1],
  ["channel.members();", 1],
  ["clock.after(50, expire); const mask = 2 ** bits - 1;", 0],
])("any other source of a server with `%s` has %i breaches", (text, count) => {
  expect(livenessBreaches(source("packages/serving/src/a.ts", text))).toHaveLength(count);
});

test("an exception to the rule on liveness covers one mechanism, and must be used", () => {
  const path = "packages/replica/src/recovery/admission.ts";
  const unused = expect.stringContaining("admission has no backoff");
  expect(livenessBreaches(source(path, "pauseMs *= 2; channel.members();"))).toHaveLength(1);
  expect(unusedEntryBreaches([source(path, "pauseMs *= 2;")])).not.toContainEqual(unused);
  expect(unusedEntryBreaches([source(path, "")])).toContainEqual(unused);
});

test.each([
  ["docs/a.md", "A node of 0.9.0 waits.", 1],
  ["README.md", "Nodes of an older\nrelease wait, and so do earlier SDKs.", 2],
  ["docs/a.md", "Since `b59ce3dc`, or commit 8d1e7d4.", 2],
  ["docs/a.md", "0.10.0 at 10.0.0.7 and 0.0.0.0, with etcd 3.4.31: `67108864`, `defaced`", 0],
  ["docs/a.md", "Earlier releases cannot run on its data afterwards.", 0],
  ["docs/benchmarks/a.md", "Node 24.16.0, Meridian\n0.9.0.", 0],
  ["docs/benchmarks/a.md", "It was slower in 0.9.0.", 1],
  ["docs/known-issues.md", "An earlier release, such as 0.9.0", 0],
  ["docs/operating/upgrading.md", "0.9.0 at `b59ce3dc`", 1],
])("in release 0.10.0, %s with %j names the past %i times", (path, text, count) => {
  expect(releaseBreaches({ path, text }, "0.10.0")).toHaveLength(count);
});

test.each([
  ["`run \\`meridian zone rm ${path}\\` first`", 1],
  ["`meridian zone move ${path} --to ${home}`", 2],
  ["`run \\`chmod o= ${file}\\``", 1],
  ["`continue with --after '${name}'`", 1],
  ["`store set ${name} --quota SIZE`", 1],
  ['"see `meridian zone show " + path + "`"', 1],
  ["shell`meridian zone rm ` + `${path}`", 1],
  ["shell`meridian zone rm ${path}`", 0],
  ["`${path} is busy: ` + shell`see \\`meridian zone show ${path}\\``", 0],
  ["`\\`meridian status\\` shows ${name}`", 0],
])("the message %s has %i unquoted values in a command", (text, count) => {
  expect(commandBreaches(source("packages/tree/src/a.ts", `f(${text});`))).toHaveLength(count);
});
