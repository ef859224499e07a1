import { readdirSync, readFileSync } from "node:fs";

import type { Command } from "commander";
import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { findPlatform } from "../../src/connection/whereabouts.ts";
import { failureOf } from "../../src/failure/report.ts";
import { createProgram } from "../../src/program.ts";

const blanks = ["", " \t", ",", " , "];

beforeEach(() => {
  // With a named platform, the command does not probe the default address.
  vi.stubEnv("MERIDIAN_ENDPOINTS", "127.0.0.1:1");
  vi.stubEnv("MERIDIAN_TOPOLOGY", "/no/such/topology.yaml");
  vi.stubEnv("MERIDIAN_CONTEXTS", "/no/such/contexts.json");
});

afterEach(() => {
  vi.unstubAllEnvs();
});

function commandsOf(parent: Command, words: readonly string[] = []): [string[], Command][] {
  return parent.commands.flatMap((command): [string[], Command][] => {
    const own = [...words, command.name()];
    return [[own, command], ...commandsOf(command, own)];
  });
}

/** The real command tree, with actions that do nothing and without mandatory options. */
function idleProgram(): Command {
  const program = createProgram("json");
  for (const [, command] of commandsOf(program)) {
    command.action(() => {});
    for (const option of command.options) option.makeOptionMandatory(false);
  }
  return program;
}

function outcome(program: Command, args: readonly string[]): Promise<string> {
  return program.parseAsync(args, { from: "user" }).then(() => "ran", String);
}

function validArguments({ registeredArguments }: Command): readonly string[] {
  return registeredArguments.map((it) => it.argChoices?.[0] ?? (it.parseArg ? "1" : "/a"));
}

test.each(blanks)("only data and foreign words may be %j among all arguments", async (blank) => {
  const program = idleProgram();
  const accepted = new Set<string>();
  for (const [words, command] of commandsOf(program)) {
    const valid = validArguments(command);
    expect(await outcome(program, [...words, ...valid])).toBe("ran");
    for (const [place, argument] of command.registeredArguments.entries()) {
      for (const args of [
        valid.with(place, blank),
        ...(argument.variadic ? [[...valid, blank]] : []),
      ]) {
        const told = await outcome(program, [...words, ...args]);
        if (told === "ran") accepted.add([...words, argument.name()].join(" "));
      }
    }
  }
  expect([...accepted].sort()).toEqual([
    "__complete words",
    "create data",
    "elect command",
    "lock command",
    "put data",
    "resolve value",
    "set data",
  ]);
});

test.each(blanks)("only the options that the manual lists may be %j", async (blank) => {
  const program = idleProgram();
  const accepted = new Set<string>();
  for (const [words, command] of commandsOf(program)) {
    for (const { long = "" } of command.options.filter((it) => it.required || it.optional)) {
      const told = await outcome(program, [...words, ...validArguments(command), long, blank]);
      if (told === "ran") accepted.add(long === "--token" ? long : [...words, long].join(" "));
      expect(told).toMatch(new RegExp(`^ran$|${long} is empty`));
    }
  }
  expect([...accepted].sort()).toEqual([
    "--token",
    "bench compare --peers",
    "certs revoke --reason",
    "elements --add",
    "elements --remove",
    "fields --remove",
    "homes ls --start-after",
    "ls --after",
  ]);
});

test.each([["--allow="], ["--allow", "web", ""], ["--allow", "", "--allow", "web"]])(
  "an empty value is a usage error however it is written: %#",
  async (...flags) => {
    const parsed = idleProgram().parseAsync(["store", "create", "a", ...flags], { from: "user" });
    expect(await parsed.catch(failureOf)).toMatchObject({
      exitCode: 2,
      code: "BAD_ARGUMENTS",
      message: "--allow is empty: give it a value, or leave it out",
    });
  },
);

const sources = new URL("../../src/", import.meta.url);
const mentioned = readdirSync(sources, { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".ts"))
  .flatMap((file) => readFileSync(new URL(file, sources), "utf8").match(/MERIDIAN_\w+/g) ?? []);
/** The variables that the command sets for a child, and those of the benchmarks. */
const notRead = /^MERIDIAN_(?:FENCING_TOKEN$|GUARDS$|HELD_NODE$|BENCH_)/;

test.each([...new Set(mentioned)].filter((name) => !notRead.test(name)))(
  "an empty %s is refused",
  async (name) => {
    const program = idleProgram();
    program.hook("postAction", (_, command) => void findPlatform(command.opts()));
    if (/ENDPOINTS|TOPOLOGY|CONTEXT$/.test(name)) {
      for (const other of ["ENDPOINTS", "TOPOLOGY"]) vi.stubEnv(`MERIDIAN_${other}`, undefined);
    }
    for (const blank of blanks) {
      vi.stubEnv(name, blank);
      expect(await outcome(program, ["get", "/a"])).toContain(`$${name} is empty`);
    }
  },
);

test.each(["ENDPOINTS", "TOPOLOGY", "CONTEXT"])(
  "MERIDIAN_%s may be empty while another variable names the platform",
  async (name) => {
    vi.stubEnv(`MERIDIAN_${name}`, "");
    expect(await outcome(idleProgram(), ["get", "/a"])).toBe("ran");
  },
);

test("an option takes the place of an empty variable", async () => {
  for (const name of ["ENDPOINTS", "TOPOLOGY", "REGION"]) vi.stubEnv(`MERIDIAN_${name}`, "");
  const program = idleProgram();
  program.hook("postAction", (_, command) => void findPlatform(command.opts()));
  const args = ["get", "/a", "--endpoints", "127.0.0.1:1", "--region", "eu"];
  expect(await outcome(program, args)).toBe("ran");
});
