/** `meridian --help` and `meridian help`, as built, on the pages as they are now. */
import { fileURLToPath } from "node:url";

import { main } from "@meridian/cli/dist/main.js";
import { Manual } from "@meridian/cli/dist/manual/manual.js";
import { createProgram } from "@meridian/cli/dist/program.js";
import { afterEach, expect, test, vi } from "vitest";

const docs = fileURLToPath(new URL("../docs/", import.meta.url));
const manual = new Manual(`${docs}..`);

afterEach(() => {
  process.exitCode = undefined;
});

async function run(...args: readonly string[]) {
  const printed = { out: "", err: "" };
  for (const key of ["out", "err"] as const) {
    vi.spyOn(process[`std${key}`], "write").mockImplementation((text, done: unknown) => {
      printed[key] += String(text);
      if (typeof done === "function") done();
      return true;
    });
  }
  process.exitCode = undefined;
  await main(args);
  vi.restoreAllMocks();
  return { ...printed, code: Number(process.exitCode ?? 0) };
}

test("--help lists every command, by the two ways, and `store` first", async () => {
  const { out } = await run("--help");
  expect(out).toMatch(/\n\nReplace etcd or ZooKeeper.*:\n {2}store [^]*\n\nBuild for several/);
  const listed = [...out.matchAll(/^ {2}([a-z][a-z-]*)/gm)].map(([, name = ""]) => name);
  const all = createProgram("text").commands.map((command) => command.name());
  expect(listed.toSorted()).toEqual(all.filter((name) => !name.startsWith("__")).toSorted());
});

test("`help` alone names the two ways and the pages, within 80 columns", async () => {
  const { out, code } = await run("help");
  expect(code).toBe(0);
  expect(out).toMatch(/meridian help replace .*\n.*meridian help build /);
  expect(out).toMatch(/^ {2}concepts\/ +causal-token, /m);
  expect(out.split("\n").filter((line) => line.length > 80 && !line.endsWith("docs"))).toEqual([]);
});

test.for(["get", "rm", "backup", "store create"])(
  "`help %s` explains the command",
  async (name) => {
    const { out } = await run(...name.split(" "), "--help");
    expect(await run("help", ...name.split(" "))).toMatchObject({ out, code: 0 });
    expect(await run("help", ...name.split(" "), "--region")).toMatchObject({ out, code: 0 });
  },
);

test("a command's help points to the page whose short name it takes", async () => {
  expect((await run("help", "zones")).err).toContain("meridian help concepts/zones");
});

test.for(["shop", "build/shop", "docs/build/shop.md", "Shop"])("%s names a page", async (name) => {
  const { out, code } = await run("help", name);
  expect(code).toBe(0);
  expect(out).toMatch(/^A shop that survives[^]*meridian help build\/three-regions\n$/);
});

test("an anchor shows only its section", async () => {
  const { out } = await run("help", "shop#run-it");
  expect(out).toMatch(/^Run it\n/);
  expect(out).not.toContain("What happened");
});

test.for([
  ["wathces", "did you mean concepts/watches?"],
  ["stroe", "did you mean store?"],
  ["tls", "build/three-regions"],
  ["errors", "concepts/errors, reference/errors"],
  ["shop#run-at", "did you mean build/shop#run-it?"],
  ["../LICENSE", "`meridian help` lists the pages"],
] as const)("`help %s` is refused with advice", async ([name, advice]) => {
  const { out, err, code } = await run("help", name);
  expect({ out, code }).toEqual({ out: "", code: 2 });
  expect(err).toContain(advice);
});

test("a link becomes a command, a path or an address", () => {
  const page = { name: "build/shop", file: "docs/build/shop.md" };
  const follow = (target: string): string => manual.follow(page, target);
  expect(follow("#limits")).toBe("meridian help build/shop#limits");
  expect(follow("README.md")).toBe("meridian help build");
  expect(follow("../README.md#recipes")).toBe("meridian help manual#recipes");
  expect(follow("../../test/gate/README.md")).toBe("meridian help test/gate");
  expect(follow("../images/zones.svg")).toBe(`${docs}images/zones.svg`);
  expect(follow("../../test/absent.ts")).toBe("test/absent.ts in Meridian's source repository");
  expect(follow("https://example.net/a#b")).toBe("https://example.net/a#b");
});
