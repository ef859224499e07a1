import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { createAuthority, issueCertificate } from "@meridian/security";
import { Command } from "commander";
import {
  chooseCertificates,
  chooseToken,
  commandCredentials,
} from "../src/connection/certificates.ts";
import { takeContext } from "../src/context/chosen-context.ts";
import { add, remove, use } from "../src/context/context-commands.ts";
import { findContext, readContexts } from "../src/context/contexts.ts";
import { createProgram } from "../src/program.ts";

const validity = { from: new Date(), days: 30 };
const identity = { platform: "shop", region: "any", role: "admin", name: "ann" } as const;
const pair = await issueCertificate(
  await createAuthority("shop", validity),
  { identity, hosts: [] },
  validity,
);

let directory = "";
const before = process.env["MERIDIAN_CONTEXTS"];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "contexts-"));
  process.env["MERIDIAN_CONTEXTS"] = join(directory, "contexts.json");
});
afterEach(() => {
  chooseCertificates(undefined);
  chooseToken(undefined);
  rmSync(directory, { recursive: true });
  if (before === undefined) delete process.env["MERIDIAN_CONTEXTS"];
  else process.env["MERIDIAN_CONTEXTS"] = before;
});

test("the first context is in use until another is chosen", () => {
  add("prod", { endpoints: "a:7400", region: "eu-west" });
  add("staging", { endpoints: "b:7400" });
  expect(readContexts()).toMatchObject({ current: "prod" });
  use("staging");
  expect(readContexts().current).toBe("staging");
  remove("staging");
  expect(readContexts()).toEqual({
    contexts: { prod: { endpoints: "a:7400", region: "eu-west" } },
  });
});

test("a context that is not there, or says too little, is refused with what would help", () => {
  add("prod", { endpoints: "a:7400" });
  expect(() => use("prdo")).toThrow("did you mean prod?");
  expect(() => findContext(readContexts(), "toString")).toThrow("unknown context toString");
  expect(() => add("x", {})).toThrow("one of --endpoints HOST:PORT and --topology FILE");
  const half = { endpoints: "a:7400", certificate: "x.pem" };
  expect(() => add("x", half)).toThrow("must be used together");
  writeFileSync(join(directory, "contexts.json"), "[]");
  expect(() => readContexts()).toThrow("is not a valid contexts file");
});

test("a file of contexts that was changed by hand is refused at its place", () => {
  const file = join(directory, "contexts.json");
  writeFileSync(file, '{\n  "contexts": {},\n}\n');
  expect(() => readContexts()).toThrow('unexpected "}" after a comma at line 3, column 1');
  writeFileSync(file, '{ "contexts": { "prod": { "endpoints": ["a:7400"] } } }');
  expect(() => readContexts()).toThrow("contexts.prod.endpoints: expected text such as host:port");
  rmSync(file);
  expect(() => add("prod", { endpoints: "a" })).toThrow("did you mean a:7400?");
  add("prod", { endpoints: "http://a:7400/" });
  expect(readContexts().contexts["prod"]).toEqual({ endpoints: "a:7400" });
});

test("contexts are read as editors on Windows save them", () => {
  add("prod", { endpoints: "a:7400" });
  const file = join(directory, "contexts.json");
  const text = `\u{feff}${readFileSync(file, "utf8")}`;
  for (const encoding of ["utf8", "utf16le"] as const) {
    writeFileSync(file, text, encoding);
    expect(readContexts().current).toBe("prod");
  }
});

test("every command that talks to a platform finds it by its context", () => {
  add("prod", { endpoints: "a:7400", region: "eu-west" });
  const withAll = (command: Command): readonly Command[] => {
    return [...command.commands.flatMap((below) => withAll(below)), command];
  };
  const commands = withAll(createProgram("text")).filter((command) => {
    const isAboutContexts = command.parent?.name() === "context";
    return !isAboutContexts && command.options.some(({ long }) => long === "--endpoints");
  });
  expect(commands.length).toBeGreaterThan(50);
  for (const command of commands) takeContext(command);
  const lost = commands.filter((command) => command.opts()["endpoints"] !== "a:7400");
  expect(lost.map((command) => command.name())).toEqual([]);
  // In these commands `--region` is a leadership target or a member's location, not a default.
  const regionOf = (name: string): unknown =>
    commands
      .find(
        (command) =>
          command.name() === name && !["region", "group"].includes(command.parent?.name() ?? ""),
      )
      ?.opts()["region"];
  expect(["status", "transfer", "hold", "add"].map(regionOf)).toEqual([
    "eu-west",
    undefined,
    undefined,
    undefined,
  ]);
});

test("on a secure local platform a token stands alone, without the operator's certificate", () => {
  const [pem, token, topology] = ["a.pem", "a.token", "t.yaml"].map((n) => join(directory, n));
  writeFileSync(String(pem), `${pair.certificate}${pair.key}`);
  writeFileSync(String(token), "mrd_ann_1234");
  const tls = { authority: pem, certificate: pem, key: pem };
  writeFileSync(String(topology), JSON.stringify({ tls, nodes: [] }));
  const shownBy = (group: string, ...args: readonly string[]) => {
    const command = new Command(group).command("x").option("--context <name>");
    command.option("--topology <file>").option("--token-file <file>");
    command.parse(args, { from: "user" });
    takeContext(command);
    return commandCredentials();
  };
  const there = ["--topology", String(topology)];
  const withToken = [...there, "--token-file", String(token)];
  expect(Object.keys(shownBy("zone", ...there).tls?.() ?? {})).toContain("certificate");
  expect(Object.keys(shownBy("chaos", ...withToken).tls?.() ?? {})).toContain("certificate");
  const { tls: own, bearerToken } = shownBy("zone", ...withToken);
  expect(Object.keys(own?.() ?? {})).toEqual(["authority"]);
  expect(bearerToken?.()).toBe("mrd_ann_1234");
});

test("named endpoints get the certificates of the context in use, if they are its", () => {
  const pem = join(directory, "a.pem");
  writeFileSync(pem, `${pair.certificate}${pair.key}`);
  add("prod", { endpoints: "a:7400,127.0.0.1:7400", authority: pem, certificate: pem, key: pem });
  const shownTo = (endpoints: string): boolean => {
    const command = new Command("x").option("--context <name>").option("--endpoints <list>");
    command.parse(["--endpoints", endpoints], { from: "user" });
    takeContext(command);
    return commandCredentials().tls !== undefined;
  };
  expect(["b:7400", "127.0.0.1:7400"].map(shownTo)).toEqual([true, true]);
  // A local platform that is not part of the context may be running without TLS.
  expect(["127.0.0.1:7500", "localhost:7400"].map(shownTo)).toEqual([false, false]);
});

test.each(["endpoints", "topology"])("a context with %s matches whole addresses", (kind) => {
  const [pem, topology] = [join(directory, "a.pem"), join(directory, "t.yaml")];
  writeFileSync(pem, `${pair.certificate}${pair.key}`);
  const tls = { authority: pem, certificate: pem, key: pem };
  const address = "127.0.0.1:7400";
  const nodes = [{ name: "a", region: "eu", role: "regional-voter", address }];
  writeFileSync(topology, JSON.stringify({ tls, nodes }));
  add("prod", kind === "topology" ? { topology } : { endpoints: address, ...tls });
  const own = [address, `https://${address}/`, `${address},`];
  const others = ["http://127.0.0.1:7500", "127.0.0.1:7500,", "127.0.0.1:740"];
  const shown = [...own, ...others].filter((endpoints) => {
    const command = new Command("x").option("--context <name>").option("--endpoints <list>");
    takeContext(command.parse(["--endpoints", endpoints], { from: "user" }));
    return commandCredentials().tls !== undefined;
  });
  expect(shown).toEqual(own);
});

test("the current context names no platform beside a fleet file that is planned", () => {
  add("prod", { endpoints: "a:7400" });
  const lose = new Command("plan").command("lose").option("--context <name>");
  takeContext(lose.setOptionValue("fleet", "fleet.yaml"));
  expect(lose.opts()).toEqual({ fleet: "fleet.yaml" });
});

test("beside a local platform, the current context is neither taken nor passed over", () => {
  const home = process.cwd();
  process.chdir(directory);
  onTestFinished(() => process.chdir(home));
  mkdirSync(".meridian");
  writeFileSync(".meridian/topology.yaml", "nodes: []");
  const endpointsOf = (group: string, ...args: readonly string[]): unknown => {
    const command = new Command(group).command("x").option("--context <name>");
    command.option("--topology <file>").parse(args, { from: "user" });
    takeContext(command);
    return command.opts()["endpoints"];
  };
  expect(endpointsOf("store")).toBeUndefined();

  add("prod", { endpoints: "a:7400" });
  expect(() => endpointsOf("store")).toThrow(
    "--context prod or --topology .meridian/topology.yaml",
  );
  expect(endpointsOf("store", "--context", "prod")).toBe("a:7400");
  expect(endpointsOf("store", "--topology", ".meridian/topology.yaml")).toBeUndefined();
  expect(endpointsOf("chaos")).toBeUndefined();

  add("here", { topology: ".meridian/topology.yaml" });
  use("here");
  expect(endpointsOf("store")).toBeUndefined();
});
