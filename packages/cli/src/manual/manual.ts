import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix, sep } from "node:path";

import { shell } from "@meridian/zones";

/** A Markdown file of the package. */
export interface Page {
  /** What `meridian help` takes: the path below `docs` or the root, without README and `.md`. */
  readonly name: string;
  /** The path below the package's root, with forward slashes. */
  readonly file: string;
}

/** The pages whose path would give no name. */
const namesByFile: Readonly<Record<string, string>> = {
  "README.md": "readme",
  "docs/README.md": "manual",
};

/** The manual in a package or a clone, and the other Markdown files to which it links. */
export class Manual {
  /** The package's directory. */
  readonly root: string;
  /** The front page, the guide for contributors, and all pages below `docs`, sorted by name. */
  readonly pages: readonly Page[];

  constructor(root: string) {
    this.root = root;
    const files = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".md"))
      .map((path) => `docs/${path.replaceAll(sep, "/")}`);
    this.pages = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", ...files]
      .map(pageAt)
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the page with this name or path, or else all pages whose names end with it. */
  find(typed: string): readonly Page[] {
    const name = typed.replace(/\/$/, "").replace(/^docs\/|(?:\/readme)?\.md$/g, "");
    const exact =
      this.pages.find((page) => page.file.toLowerCase() === typed) ??
      this.pages.find((page) => page.name === name);
    if (exact !== undefined) return [exact];
    const files = /^[\w-]+(?:\/[\w-]+)*$/.test(name) ? [`${name}/README.md`, `${name}.md`] : [];
    const outside = files.find((file) => this.#has(file));
    if (outside !== undefined) return [pageAt(outside)];
    return this.pages.filter((page) => page.name.endsWith(`/${name}`));
  }

  /** Returns a page's Markdown. */
  read({ file }: Page): string {
    return readFileSync(join(this.root, file), "utf8");
  }

  /** Says how a reader follows a link of a page: by a command, a file's path or a web address. */
  follow(from: Page, target: string): string {
    if (/^[a-z]+:/.test(target)) return target;
    const [path = "", anchor] = target.split("#");
    const file = path === "" ? from.file : posix.join(posix.dirname(from.file), path);
    if (!this.#has(file)) return `${file} in Meridian's source repository`;
    const page = pageAt(file.endsWith(".md") ? file : posix.join(file, "README.md"));
    if (!this.find(page.name).some((it) => it.file === page.file)) return join(this.root, file);
    return shell`meridian help ${anchor === undefined ? page.name : `${page.name}#${anchor}`}`;
  }

  #has(file: string): boolean {
    return existsSync(join(this.root, file));
  }
}

/** Returns the last part of a page's name, which is enough if no other page or command has it. */
export function shortName({ name }: Page): string {
  return posix.basename(name);
}

function pageAt(file: string): Page {
  const name = namesByFile[file] ?? file.replace(/^docs\/|(?:\/README)?\.md$/g, "").toLowerCase();
  return { name, file };
}
