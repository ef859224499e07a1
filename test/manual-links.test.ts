import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { Manual } from "../packages/cli/src/manual/manual.ts";
import { sectionsOf } from "../packages/cli/src/manual/sections.ts";
import { terminalText } from "../packages/cli/src/manual/terminal-text.ts";
import { createProgram } from "../packages/cli/src/program.ts";

const manual = new Manual(fileURLToPath(new URL("../", import.meta.url)));

test("`meridian help` can follow every link between the manual's pages", () => {
  const commands = new Set(createProgram("text").commands.map((command) => command.name()));
  const anchors = new Map<string, ReturnType<typeof sectionsOf>>();
  const isShown = (topic: string): boolean => {
    const [name = "", anchor] = topic.split("#");
    const [page, ...others] = manual.find(name);
    if (page === undefined || others.length > 0 || commands.has(name)) return false;
    if (!anchors.has(name)) anchors.set(name, sectionsOf(manual.read(page)));
    return anchor === undefined || anchors.get(name)?.has(anchor) === true;
  };
  const broken: string[] = [];
  for (const page of manual.pages) {
    const follow = (target: string): string => {
      const place = manual.follow(page, target);
      const [, topic] = /^meridian help (.*)$/.exec(place) ?? [];
      const isPage = !target.includes(":") && target.split("#")[0]?.endsWith(".md") === true;
      if (topic === undefined ? isPage : !isShown(topic)) broken.push(`${page.file}: ${target}`);
      return place;
    };
    terminalText(manual.read(page), { width: 80, hasColors: false, follow });
  }
  expect(broken).toEqual([]);
});
