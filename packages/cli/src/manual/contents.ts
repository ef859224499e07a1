import { posix } from "node:path";

import { fitHelp } from "../command/help-layout.ts";
import { type Manual, shortName } from "./manual.ts";

/** The folders that are listed first. */
const firstFolders = ["replace", "build", "concepts", "recipes", "front-doors", "operating"];

/** Returns what `meridian help` prints: the two ways, and the names of the pages by folder. */
export function contentsOf(manual: Manual, width: number): string {
  // The decisions have long names, and their own index.
  const pages = manual.pages.filter(({ name }) => !name.startsWith("decisions/"));
  const folders = new Set([...firstFolders, ...pages.map(({ name }) => posix.dirname(name))]);
  const namesIn = (folder: string): string => {
    const own = pages.filter(({ name }) => posix.dirname(name) === folder);
    return own.map(shortName).join(", ");
  };
  const rows = [...folders].filter((folder) => folder !== ".");
  const column = Math.max(...rows.map((folder) => folder.length)) + 1;
  const row = (head: string, folder: string) => `  ${head.padEnd(column)}  ${namesIn(folder)}`;
  const text = `Two ways lead through the manual. Each is a few pages that you read in order:
  meridian help replace  Replace etcd or ZooKeeper
  meridian help build    Build for several regions

To look something up:
  meridian help PAGE     a page, such as watches or concepts/watches
  meridian help manual   all topics, with their pages
  meridian help COMMAND  a command's options and examples
  meridian --help        all commands

Pages:
${[...rows.map((folder) => row(`${folder}/`, folder)), row("others", ".")].join("\n")}

The pages are Markdown files, with pictures, in:
  ${posix.join(manual.root, "docs")}
`;
  return fitHelp(text, width);
}
