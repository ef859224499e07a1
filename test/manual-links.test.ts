/** Any page can break a link, so this is a static check. It uses the built command's code. */
import { fileURLToPath } from "node:url";

import { Manual } from "@meridian/cli/dist/manual/manual.js";
import { sectionsOf } from "@meridian/cli/dist/manual/sections.js";
import { terminalText } from "@meridian/cli/dist/manual/terminal-text.js";
import { createProgram } from "@meridian/cli/dist/program.js";
import { expect, test } from "vitest";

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
