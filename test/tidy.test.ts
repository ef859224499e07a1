/**
 * The repository rules, enforced as a test. `tidy/README.md` lists them. Each failure names a file
 * and line.
 */
import { expect, test } from "vitest";
import { circleBreaches } from "./tidy/circles.ts";
import { clusterNameBreaches } from "./tidy/clusters.ts";
import { commandBreaches } from "./tidy/commands.ts";
import { dependencyBreaches } from "./tidy/dependencies.ts";
import { docstringBreaches } from "./tidy/docstrings.ts";
import {
  allowanceBreaches,
  floorBreaches,
  floors,
  floorTableBreaches,
  packageOf,
  sdkBreaches,
} from "./tidy/floors.ts";
import { crowdBreaches, readmeBreaches, topLevelBreaches } from "./tidy/layout.ts";
import { livenessBreaches, unusedEntryBreaches } from "./tidy/liveness.ts";
import { declarationBreaches, pathBreaches, twinBreaches } from "./tidy/names.ts";
import { packingBreaches } from "./tidy/packing.ts";
import { injectionBreaches, purityBreaches } from "./tidy/purity.ts";
import { releaseBreaches } from "./tidy/releases.ts";
import { type Breach, entries, files, read } from "./tidy/repository.ts";
import { sizeBreaches } from "./tidy/sizes.ts";
import { type Source, parse } from "./tidy/syntax.ts";
import { cellBreaches } from "./tidy/tables.ts";
import { habitBreaches, noteBreaches, skipBreaches } from "./tidy/wording.ts";

const everything = files(".");
const paths = everything.filter((path) => /^(packages|protos|deploy|test)\//.test(path));
const isGenerated = (path: string): boolean =>
  /^packages\/(wire\/src\/generated|go\/internal\/pb|python\/src\/meridian\/v1)\//.test(path);
const sources = paths
  .filter((path) => /\.(tsx?|js|mjs)$/.test(path))
  .map((path) => parse(read(path)));
const written = sources.filter(({ path }) => !isGenerated(path));
const isShipped = ({ path }: Source): boolean => /^packages\/[^/]+\/(src|bin)\//.test(path);
const isExported = ({ path }: Source): boolean => /^packages\/[^/]+\/src\//.test(path);

test("the top level holds what it should and nothing else", () => {
  holds(topLevelBreaches(entries(".")));
});

test("every folder that matters explains itself in a README", () => {
  holds(readmeBreaches(paths));
});

test("every package has a floor, and is built with the others", () => {
  // Nx finds an executor through a manifest, which makes no package.
  const found = paths
    .filter((path) => path.endsWith("/package.json") && !path.startsWith("test/gate/executor/"))
    .map((path) => packageOf(path) ?? "");
  const { references } = JSON.parse(read("packages/tsconfig.json").text) as {
    references: { path: string }[];
  };
  expect(found.toSorted()).toEqual(Object.keys(floors).toSorted());
  expect(references.map(({ path }) => path)).toEqual(
    Object.keys(floors).map((name) => `./${name}`),
  );
});

test("imports point to a lower floor, never sideways or up", () => {
  holds(written.flatMap(floorBreaches));
});

test("the table of floors agrees with the allow-lists, and every allowance is used", () => {
  holds([...floorTableBreaches(read("packages/README.md")), ...allowanceBreaches(sources)]);
});

test("servers do not load the SDK", () => {
  holds(written.flatMap(sdkBreaches));
});

test("no files import each other in a circle, not even for types", () => {
  holds(circleBreaches(written));
});

test("folders are small enough to be taken in", () => {
  holds(crowdBreaches(everything.filter((path) => !isGenerated(path))));
});

test("the pure packages know no time, no chance and no waiting", () => {
  holds(written.flatMap(purityBreaches));
});

test("drivers and tiers are handed time and chance", () => {
  holds(written.flatMap(injectionBreaches));
});

test("only the view decides who is alive, and every exception is used", () => {
  holds([...written.flatMap(livenessBreaches), ...unusedEntryBreaches(written)]);
});

test("clusters are told apart by their properties", () => {
  holds(written.flatMap(clusterNameBreaches));
});

test("each package declares the dependencies that it imports, no more and no fewer", () => {
  const sisters = Object.fromEntries(
    Object.keys(floors).map((name) => [name, read(`packages/${name}/package.json`)]),
  );
  holds(
    Object.keys(floors).flatMap((name) =>
      dependencyBreaches({
        name,
        packageJson: read(`packages/${name}/package.json`),
        tsconfig: read(`packages/${name}/tsconfig.json`),
        sources: sources.filter((source) => packageOf(source.path) === name && isShipped(source)),
        sisters,
      }),
    ),
  );
});

test("files, functions and lines stay short", () => {
  holds(written.flatMap(sizeBreaches));
});

test("each assignment has a statement of its own", () => {
  holds(written.filter(isExported).flatMap(packingBreaches));
});

test("printed commands quote their values for the shell", () => {
  holds(written.filter(isExported).flatMap(commandBreaches));
});

test("table cells stay short", () => {
  const pages = everything.filter((path) => path.endsWith(".md"));
  holds(pages.flatMap((path) => cellBreaches(read(path))));
});

test("only the page on upgrades names earlier releases, and no page names a commit", () => {
  const { version } = JSON.parse(read("package.json").text) as { version: string };
  const pages = everything.filter((path) => /^(README|docs\/.*)\.md$/.test(path));
  holds(pages.flatMap((path) => releaseBreaches(read(path), version)));
});

test("the life of a write links each name to the file that declares it", () => {
  const { path, text } = read("docs/life-of-a-write.md");
  const links = [...text.matchAll(/\[`([\w.#]+)`\]\(\.\.\/(\S+?\.ts)\)/g)];
  expect(links).not.toEqual([]);
  for (const [, name = "", file = ""] of links) {
    const [owner, method] = name.split(".");
    const member = method === undefined ? "" : `[^]*^  (async )?${method}[(<]`;
    const declaration = new RegExp(`(class|function|interface) ${owner}\\b${member}`, "m");
    expect(declaration.test(read(file).text), `${path}: ${file} lacks ${name}`).toBe(true);
  }
});

test("names are kebab-case nouns that mean something", () => {
  holds(paths.filter((path) => !isGenerated(path)).flatMap(pathBreaches));
  holds(written.filter(isShipped).flatMap(declarationBreaches));
});

test("no two classes of the product have the same name", () => {
  holds(twinBreaches(written.filter(isExported)));
});

test("every export has a docstring", () => {
  holds(written.filter(isExported).flatMap(docstringBreaches));
});

test("every test runs, or says why it cannot", () => {
  holds(written.filter((source) => !isShipped(source)).flatMap(skipBreaches));
});

test("nothing is left for later in a note", () => {
  const own = everything.filter((path) => !isGenerated(path) && path !== "package-lock.json");
  holds(own.flatMap((path) => noteBreaches(read(path))));
});

test("sentences have a subject", () => {
  holds(written.flatMap(({ path }) => habitBreaches(read(path))));
});

/** Fails with one line per violation. */
function holds(breaches: readonly Breach[]): void {
  expect(breaches.length, `\n${breaches.join("\n")}\n`).toBe(0);
}
