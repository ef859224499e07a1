/** The commands and programs of the libraries' pages, outside the checkout. */
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, test } from "vitest";

import { examplesOf } from "../reference/entries.ts";
import { SmallRegions } from "../regions/small-regions.ts";
import { cleanEnvironment, root } from "../support/program.ts";
import { holdsPrint } from "../reference/prints.ts";
import { Scratch } from "../support/scratch.ts";

const files = { go: "main.go", python: "main.py" };

test("a new module and new environments install the libraries from git and a wheel", async () => {
  await using scratch = new Scratch("library-install");
  await using platform = await SmallRegions.start(scratch, ["a"]);
  const repository = join(scratch.path, "repository");
  const env = {
    ...cleanEnvironment(),
    ...platform.environment,
    REPO: `file://${repository}`,
    GIT_CONFIG_GLOBAL: join(scratch.path, "gitconfig"),
  };
  const run = (cwd: string, lines: readonly string[]) =>
    promisify(execFile)("bash", ["-ec", lines.join("\n")], { cwd, env, timeout: 600_000 });
  for (const path of [".gitignore", "packages/go/", "packages/python/"]) {
    cpSync(join(root, path), join(repository, path), { recursive: true });
  }
  const commit = "git -c user.name=test -c user.email=test@example.net commit -m libraries";
  await run(repository, ["git init", "git add .", commit]);

  for (const [language, file] of Object.entries(files)) {
    const page = readFileSync(join(root, `docs/libraries/${language}.md`), "utf8");
    const programs = [...page.matchAll(/^```(?:go|python)\n([\s\S]*?)^```$/gm)];
    expect(programs).toHaveLength(1);
    const folder = join(scratch.path, language);
    mkdirSync(folder);
    writeFileSync(join(folder, file), programs[0]?.[1] ?? "");
    const examples = examplesOf(page);
    const { stdout } = await run(
      folder,
      examples.map(({ line }) => line),
    );
    const shown = examples.flatMap((example) => example.shown);
    const printed = stdout.split("\n").filter((line) => shown.some((it) => holdsPrint(line, it)));
    expect(printed).toHaveLength(Math.max(1, shown.length));
  }
});
