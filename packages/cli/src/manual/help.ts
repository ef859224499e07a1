import { fileURLToPath } from "node:url";

import { nearest } from "@meridian/input";
import { shell } from "@meridian/zones";
import type { Command } from "commander";

import { usageError } from "../failure/command-error.ts";
import { terminalWidth } from "../output/fitting-table.ts";
import { note } from "../output/print.ts";
import { contentsOf } from "./contents.ts";
import { Manual, type Page, shortName } from "./manual.ts";
import { showInPager } from "./pager.ts";
import { sectionsOf } from "./sections.ts";
import { terminalText } from "./terminal-text.ts";

/** Longer lines are hard to read, even if the terminal has room for them. */
const widthMax = 100;
const suggestionsMax = 6;

/**
 * Runs `meridian help`. Without words it lists the pages. A command's name shows that command's
 * help, and any other name a page.
 * @throws {CommandError} a usage error that suggests other names.
 */
export async function help(program: Command, words: readonly string[]): Promise<void> {
  const manual = new Manual(fileURLToPath(new URL("../../../../", import.meta.url)));
  const width = Math.min(terminalWidth() ?? 80, widthMax);
  if (words.length === 0) return await showInPager(contentsOf(manual, width));
  const command = commandOf(program, words);
  if (command !== program) {
    command.outputHelp();
    const pages = command.parent === program ? manual.find(command.name()) : [];
    for (const { name } of pages) note(shell`the manual has a page on this: meridian help ${name}`);
    return;
  }
  const [name = "", anchor] = words.join("-").toLowerCase().split("#");
  const page = pageNamed(name, manual, program);
  const text = terminalText(markdownOf(manual, page, anchor), {
    width,
    hasColors: terminalWidth() !== undefined && process.stdout.hasColors(),
    follow: (target) => manual.follow(page, target),
  });
  await showInPager(text);
}

/** Returns the deepest command that the first words name, or `parent` if they name none. */
function commandOf(parent: Command, [word = "", ...rest]: readonly string[]): Command {
  const child = parent.commands.find((one) => [one.name(), ...one.aliases()].includes(word));
  return child === undefined ? parent : commandOf(child, rest);
}

function pageNamed(name: string, manual: Manual, program: Command): Page {
  const found = manual.find(name);
  const [page] = found;
  if (page !== undefined && found.length === 1) return page;
  if (page !== undefined) {
    throw usageError(`several pages are named ${name}: ${found.map((it) => it.name).join(", ")}`);
  }
  const near = namesNear(name, manual, program).slice(0, suggestionsMax);
  const advice = near.length === 0 ? "" : ` did you mean ${near.join(", ")}?`;
  throw usageError(
    `no command or page is named ${name};${advice} \`meridian help\` lists the pages`,
  );
}

/** Returns the names that are spelt alike, and then the pages with the word in name or title. */
function namesNear(word: string, manual: Manual, program: Command): readonly string[] {
  const visible = program.createHelp().visibleCommands(program);
  const commands = visible.map((command) => command.name());
  const { pages } = manual;
  const spelt = nearest(word, [...commands, ...pages.flatMap((it) => [shortName(it), it.name])]);
  const alike = spelt === undefined || commands.includes(spelt) ? [] : manual.find(spelt);
  const about = pages.filter((page) => {
    const [title = ""] = manual.read(page).split("\n", 1);
    return `${page.name} ${title.toLowerCase().replaceAll(" ", "-")}`.includes(word);
  });
  const names = [...alike, ...about].map(({ name }) => name);
  return [...new Set([...commands.filter((name) => name === spelt), ...names])];
}

function markdownOf(manual: Manual, page: Page, anchor: string | undefined): string {
  const whole = manual.read(page);
  if (anchor === undefined) return whole;
  const sections = sectionsOf(whole);
  const section = sections.get(anchor);
  if (section !== undefined) return section;
  const meant = nearest(anchor, sections.keys());
  const advice =
    meant === undefined
      ? shell`\`meridian help ${page.name}\` shows the whole page`
      : `did you mean ${page.name}#${meant}?`;
  throw usageError(`${page.name} has no section ${anchor}; ${advice}`);
}
