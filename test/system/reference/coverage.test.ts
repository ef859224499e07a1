/**
 * Checks that docs/reference is complete. These tests query the built product and read its sources;
 * they share no code with the generator.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import * as client from "@meridian/client";
import { parseFleet } from "@meridian/fleet/file";
import { parseNodeConfig } from "@meridian/server/config";
import { ErrorCode } from "@meridian/wire";
import { expect, test } from "vitest";

import { files, read } from "../../tidy/repository.ts";
import { nameOf, parse } from "../../tidy/syntax.ts";
import { until } from "../support/condition.ts";
import { meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { examplesOf, referencePage, sectionOf, termsOf } from "./entries.ts";

const sources = files("packages/")
  .filter((path) => /^packages\/[^/]+\/src\/.*\.ts$/.test(path) && !path.includes("/generated/"))
  .map(read);

test("every command and flag of --help is listed, and the examples use no others", async () => {
  const page = referencePage("commands.md");
  const flagsByCommand = await helpTree(["meridian"]);
  const headings = matches(page, /^#+ (meridian .*)$/gm);
  expect(headings.toSorted()).toEqual([...flagsByCommand.keys()].slice(1).toSorted());
  const common = termsOf(sectionOf(page, "Common options"));
  for (const command of headings) {
    const section = sectionOf(page, command);
    const [shared = ""] = matches(section, /^\[Common options\](.*?)\n\n/gms);
    const listed = [
      ...termsOf(section).filter((term) => term.startsWith("-")),
      ...matches(shared, /`(--[\w-]+)`/g).map((flag) => {
        return common.find((term) => term.split(" ").includes(flag));
      }),
    ];
    expect(new Set(listed), `flags of ${command}`).toEqual(new Set(flagsByCommand.get(command)));
  }
  const calls = examplesOf(page).flatMap(({ line }) => matches(line, /(meridian [a-z][^|&(]*)/g));
  expect(calls.length).toBeGreaterThan(100);
  for (const call of calls) {
    // A child command follows `--`, and a remark follows a run of spaces.
    const [own = ""] = call.replace("meridian rm", "meridian delete").split(/ -- | {8}/);
    const command = headings.findLast((heading) => `${own} `.startsWith(`${heading} `)) ?? "";
    const known = flagsByCommand.get(command)?.flatMap((flags) => flags.split(/,? /));
    expect(known, `flags in ${call}`).toEqual(
      expect.arrayContaining(matches(own, / (--?[a-zA-Z][\w-]*)/g)),
    );
  }
});

test("every key that a node accepts is listed, and no other", () => {
  const page = referencePage("configuration.md");
  const member = sectionOf(page, "Member");
  const listed = termsOf(page.replace(member, ""));
  const parseText = (text: string): unknown => parseNodeConfig("node.yaml", text);
  const accepted = acceptedKeys(parseText);
  expect(accepted).toContain("limits.callers.*.watchesMax");
  const inMember = /^(?:cluster|global|edges|(?:regions|groups)\.\*)\[\]\./;
  for (const key of accepted) {
    expect(inMember.test(key) ? termsOf(member) : listed).toContain(key.replace(inMember, ""));
  }
  // The parser does not enumerate the keys of `tls` and `backend`, which have several forms.
  const declared = schemaKeys(/^packages\/server\/src\/config\/(?:tls|backend)-schema/);
  const others = listed.filter((key) => /^(?:tls|backend|backendPolicy)\./.test(key));
  expect(new Set(others.map((key) => key.replace(/.*\./, "")))).toEqual(new Set(declared));
  expect(listed.filter((key) => !accepted.includes(key) && !others.includes(key))).toEqual([]);
});

test("every key that a fleet file accepts is listed", () => {
  const page = referencePage("fleet-file.md");
  const section = sectionOf(page, "Settings");
  const settings = [...termsOf(section), ...matches(section, /\[`(\w+)`\]\(configuration/g)];
  const accepted = acceptedKeys((text) => parseFleet("fleet.yaml", text));
  expect(accepted).toContain("global.primary.voters");
  const missing = accepted.filter((key) => {
    const isSetting = settings.includes(key.replace(/^(?:regions|sets|nodes)\.\*\./, ""));
    return !isSetting && !termsOf(page).includes(key);
  });
  expect(missing).toEqual([]);
});

test("every metric of a running node, and every other in the sources, is listed", async () => {
  await using scratch = new Scratch("reference-metrics");
  const port = await claimPorts("servers");
  const [listen, metrics] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  const own = { node: "a-1", region: "a", role: "regional-voter" };
  const config = { ...own, listen, data: "data", cluster: [{ ...own, address: listen }] };
  const file = join(scratch.path, "node.yaml");
  writeFileSync(file, JSON.stringify({ ...config, metrics: { listen: metrics } }));
  await using _node = new RunningCommand(["server", "--config", file], {});
  await until("a write", 60_000, () => meridianOk(["put", "/a", "b", "--endpoints", listen]));
  const text = await (await fetch(`http://${metrics}/metrics`)).text();
  const page = referencePage("metrics.md");
  const served = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)];
  expect(served.length).toBeGreaterThan(25);
  for (const [, name, type] of served) expect(page).toContain(`- \`${name}\` (${type}`);
  const named = sources.flatMap((file) => matches(file.text, /"(meridian_[a-z0-9_]+)"/g));
  expect(new Set(termsOf(page))).toEqual(new Set(named));
});

test("every error code and every exit code is listed", async () => {
  const page = referencePage("errors.md");
  const api = Object.keys(ErrorCode).filter((code) => code !== "UNSPECIFIED");
  expect(new Set(termsOf(sectionOf(page, "API errors")))).toEqual(new Set(api));
  const raising =
    /(?:(?:Command|Operator|Start|Fleet|Migration)Error|\bfail)\(\s*[\w.,\s]*"([A-Z_]+)"/g;
  const raised = new Set(sources.flatMap(({ text }) => matches(text, raising)));
  expect(raised).toContain("PORT_IN_USE");
  expect([...raised].filter((code) => !termsOf(page).includes(code))).toEqual([]);
  const exitCodes = matches(
    read("packages/cli/src/failure/exit-code.ts").text,
    /^ {2}\w+: (\d),/gm,
  );
  expect(matches(page, /^\| (\d) /gm)).toEqual(exitCodes);
  expect(matches(await meridianOk(["--help"]), /^ {2}(\d) {2}/gm)).toEqual(exitCodes);
});

test("every export of the SDK is listed, with the methods of its client", () => {
  const page = referencePage("sdk.md");
  expect(Object.keys(client).filter((name) => sectionOf(page, name) === "")).toEqual([]);
  const { prototype } = client.Meridian;
  const methods = [prototype, Object.getPrototypeOf(prototype) as object].flatMap((each) => {
    return Object.getOwnPropertyNames(each);
  });
  const listed = termsOf(sectionOf(page, "Meridian")).map((term) => term.replace(/\W.*/, ""));
  const protectedOnes = sources.flatMap(({ text }) => {
    return matches(text, /^ {2}protected (?!constructor)(?:get |async )?(\w+)/gm);
  });
  const missing = methods.filter((name) => !listed.includes(name) && !protectedOnes.includes(name));
  expect(new Set(missing)).toEqual(new Set(["constructor"]));
});

/** The flags that `--help` prints for a command and for all commands below it. */
async function helpTree(words: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
  const help = await meridianOk([...words.slice(1), "--help"]);
  const parts = help.split("\n\n");
  const options = parts.find((part) => part.startsWith("Options:")) ?? "";
  const flags = matches(options, /^ {2}(-\S+(?: \S+)*?)(?: {2}|$)/gm);
  const tree = new Map<string, readonly string[]>();
  tree.set(
    words.join(" "),
    flags.filter((flag) => flag !== "-h, --help"),
  );
  // The top level lists its commands under several headings.
  const lists = parts.filter((part) => words.length === 1 || part.startsWith("Commands:"));
  for (const name of matches(lists.join("\n"), /^ {2}([a-z][\w-]*)/gm)) {
    if (name === "help") continue;
    for (const [command, own] of await helpTree([...words, name])) tree.set(command, own);
  }
  return tree;
}

/**
 * Finds the keys below `path` by giving the parser an unknown key there: the error lists the keys
 * that are expected. `[]` stands for an item of a list, and `*` for any key of a map.
 */
function acceptedKeys(parseText: (text: string) => unknown, path: string = ""): readonly string[] {
  const steps = [...(path.match(/\w+|\*|\[\]/g) ?? []), "unknownProbe"];
  const document = steps.reduceRight<unknown>((value, step) => {
    return step === "[]" ? [value] : { [step === "*" ? "default" : step]: value };
  }, 1);
  const depth = steps.filter((step) => step !== "[]").length;
  const names = complaintsOf(() => parseText(JSON.stringify(document)))
    .filter(({ path: at }) => at.endsWith("unknownProbe") && at.split(".").length === depth)
    .flatMap(({ message }) => matches(message, /^unknown key; expected one of (.*)/g))
    .flatMap((list) => list.split(", "));
  return names.flatMap((name) => {
    const key = path === "" ? name : `${path}.${name}`;
    const below = ["", "[]", ".*", ".*[]"].map((form) => acceptedKeys(parseText, key + form));
    return [key, ...below.flat()];
  });
}

function complaintsOf(run: () => unknown): readonly { path: string; message: string }[] {
  try {
    run();
    return [];
  } catch (error) {
    return (error as { problems: { path: string; message: string }[] }).problems;
  }
}

/** The keys of all `strictObject({ … })` calls in the matching source files. */
function schemaKeys(paths: RegExp): readonly string[] {
  const nodes = sources.filter(({ path }) => paths.test(path)).flatMap((file) => parse(file).nodes);
  return nodes.flatMap(({ node }) => {
    if (node.type !== "CallExpression" || node.callee.type !== "MemberExpression") return [];
    const [shape] = node.arguments;
    if (nameOf(node.callee.property) !== "strictObject" || shape?.type !== "ObjectExpression") {
      return [];
    }
    return shape.properties.flatMap((one) => ("key" in one ? (nameOf(one.key) ?? []) : []));
  });
}

function matches(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, found = ""]) => found);
}
