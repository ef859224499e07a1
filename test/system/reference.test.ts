/** Tests the reference pages: compiles and runs every program, and runs every shell line. */
import { chmodSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "./support/condition.ts";
import { ExamplePrograms, pageEndpoint, type ProgramEnd } from "./support/example-programs.ts";
import { platformOfFile } from "./support/file-platform.ts";
import { program, root } from "./support/program.ts";
import { expectedPrints, holdsPrint } from "./reference/prints.ts";
import { referencePages } from "./support/reference-pages.ts";
import { Scratch } from "./support/scratch.ts";
import { Shell } from "./support/shell.ts";

const folder = join(root, "docs/");
const grpcurlFolder = join(homedir(), ".cache/meridian-programs/grpcurl/bin");
const pages = referencePages(folder);
const platform = platformOfFile({ profile: "compact" });
const ends = new Map<string, ProgramEnd>();

let scratch: Scratch;
let compiled: Promise<string>;
let endpoint: string;

beforeAll(() => {
  scratch = new Scratch("reference");
  endpoint = platform().endpoints["regional"]?.["us-west"]?.[0] ?? "";
  const programs = new ExamplePrograms(join(scratch.path, "programs"), pages, endpoint);
  compiled = programs.compile();
  void compiled.then(() => programs.run((end) => ends.set(end.page, end)));
  const bin = join(scratch.path, "bin");
  mkdirSync(bin);
  writeFileSync(join(bin, "meridian"), `#!/bin/sh\nexec ${process.execPath} ${program} "$@"\n`);
  chmodSync(join(bin, "meridian"), 0o755);
});

afterAll(() => scratch[Symbol.asyncDispose]());

test("the programs of all pages compile as they stand there", async () => {
  expect(pages.length).toBeGreaterThan(1);
  expect(await compiled).toBe("");
});

test("every block of a page is one that is run", () => {
  for (const { path, languages } of pages) {
    // `deployment/build-way.test.ts` runs the programs of these pages.
    const own = path.startsWith("build/") ? ["js", "ini"] : [];
    // `surroundings/nginx.test.ts` runs this page's settings.
    if (path === "operating/slow-links.md") own.push("nginx");
    // `libraries/install.test.ts` runs the programs of these pages.
    if (path.startsWith("libraries/")) own.push("go", "python");
    // `deployment/replace.test.ts` runs this page's script.
    if (path === "replace/upgrade.md") own.push("bash");
    const known = ["ts", "sh", "yaml", "console", ...own];
    // `console` blocks start servers, so they have their own test.
    for (const language of languages) expect(known).toContain(language);
  }
});

test("every page is listed", () => {
  const { text: list = "" } = pages.find(({ path }) => path === "README.md") ?? {};
  for (const { path } of pages.slice(1)) expect(list).toContain(`](${path})`);
});

test("every link of a page leads somewhere", () => {
  for (const { path, text } of pages) {
    for (const [, target = ""] of text.matchAll(/\]\(([^)#]+)[^)]*\)/g)) {
      if (/^https?:/.test(target)) continue;
      const file = resolve(folder, dirname(path), target);
      expect(existsSync(file), `${path}: ${target}`).toBe(true);
    }
  }
});

test.concurrent.for(pages.filter(({ programs }) => programs.length > 0))(
  "the programs of $path do what they say",
  async ({ path, programs }) => {
    const end = await until(`the end of ${path}`, 90_000, () => ends.get(path));
    expect(end.error).toBeUndefined();
    const rest = [...end.output];
    for (const prints of programs.flatMap(expectedPrints)) {
      const place = rest.findIndex((line) => holdsPrint(line, prints));
      expect(place, `"${prints}" in\n${rest.join("\n")}`).toBeGreaterThanOrEqual(0);
      rest.splice(0, place + 1);
    }
  },
);

/**
 * A recent write takes an unbounded time to reach another region's edge, and nodes may respond
 * slowly on a busy machine. These commands are therefore retried a limited number of times.
 */
const asksAgain = /--consistency eventual|^meridian (?:status|debug|log-level)/;
const asksMax = 20;

// One page at a time: several commands that start at once starve the 38 nodes on two cores.
test.for(pages.filter(({ lines }) => lines.length > 0))(
  "the lines of $path print what they say",
  async ({ lines }) => {
    using shell = new Shell(scratch.path, {
      MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json"),
      MERIDIAN_TOPOLOGY: join(platform().data, "topology.yaml"),
      PATH: `${join(scratch.path, "bin")}:${grpcurlFolder}:${process.env["PATH"] ?? ""}`,
    });
    for (const { line, prints } of lines) {
      const command = line.replaceAll(pageEndpoint, endpoint);
      let { output, code } = await shell.run(command);
      for (let more = asksAgain.test(line) ? asksMax : 0; more > 0; more -= 1) {
        if (code === 0 && holdsPrint(output, prints)) break;
        ({ output, code } = await shell.run(command));
      }
      expect(holdsPrint(output, prints), `${line}\n${output}\nexpected: ${prints}`).toBe(true);
      expect(code, `${line}\n${output}`).toBe(0);
    }
  },
);
