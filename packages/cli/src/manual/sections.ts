import { lexer, type MarkedToken } from "marked";

/** Returns the Markdown of each section with its subsections, by its anchor on GitHub. */
export function sectionsOf(markdown: string): ReadonlyMap<string, string> {
  const tokens = lexer(markdown) as readonly MarkedToken[];
  const sections = new Map<string, string>();
  for (const [start, heading] of tokens.entries()) {
    if (heading.type !== "heading") continue;
    const next = tokens.findIndex((token, at) => {
      return at > start && token.type === "heading" && token.depth <= heading.depth;
    });
    const own = tokens.slice(start, next === -1 ? undefined : next);
    const first = anchorOf(heading.text);
    let anchor = first;
    for (let count = 1; sections.has(anchor); count += 1) anchor = `${first}-${count}`;
    sections.set(anchor, own.map(({ raw }) => raw).join(""));
  }
  return sections;
}

function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, "")
    .replaceAll(" ", "-");
}
