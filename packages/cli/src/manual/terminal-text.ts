import { styleText } from "node:util";

import stringWidth from "fast-string-width";
import { wrapAnsi } from "fast-wrap-ansi";
import { lexer, type MarkedToken, type Token, type Tokens } from "marked";

import { padded } from "../output/table.ts";

/** How a page is laid out. */
export interface Layout {
  /** The most characters in a line. Code and links are never broken, so that they can be copied. */
  readonly width: number;
  /** Whether to use the terminal's bold, italic and dim text. */
  readonly hasColors: boolean;
  /** Says how the reader follows a link. */
  readonly follow: (target: string) => string;
}

/**
 * Lays Markdown out for a terminal. Each link gets a number, and each section ends with the list of
 * its links.
 */
export function terminalText(markdown: string, layout: Layout): string {
  return new Typesetter(layout).page(lexer(markdown));
}

/** Lays out one page, and numbers its links. */
class Typesetter {
  readonly #layout: Layout;
  /** The numbers of the current section's links, by what they lead to. */
  readonly #links = new Map<string, number>();
  #linkCount = 0;

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  page(tokens: readonly Token[]): string {
    const blocks = tokens.flatMap((token) => [
      token.type === "heading" ? this.#takeLinks() : "",
      this.#block(token as MarkedToken, this.#layout.width),
    ]);
    return `${joined([...blocks, this.#takeLinks()], "\n\n")}\n`;
  }

  #takeLinks(): string {
    const lines = [...this.#links].map(([place, number]) => `  [${number}] ${place}`);
    this.#links.clear();
    return lines.map((line) => this.#styled("dim", line)).join("\n");
  }

  #blocks(tokens: readonly Token[], width: number, gap: string): string {
    const blocks = tokens.map((token) => this.#block(token as MarkedToken, width));
    return joined(blocks, gap);
  }

  #block(token: MarkedToken, width: number): string {
    if (token.type === "heading") return this.#heading(token, width);
    if (token.type === "code") return indented(token.text, "    ");
    if (token.type === "list") return this.#list(token, width);
    if (token.type === "table") return this.#table(token, width);
    if (token.type === "blockquote") {
      return indented(this.#blocks(token.tokens, width - 2, "\n\n"), "  ");
    }
    return token.type === "space" ? "" : wrapped(this.#span(token), width);
  }

  #heading({ tokens, depth }: Tokens.Heading, width: number): string {
    const title = wrapped(this.#styled("bold", this.#spans(tokens)), width);
    const rule = ["=", "-"][depth - 1] ?? ".";
    return `${title}\n${rule.repeat(Math.min(stringWidth(title), width))}`;
  }

  #list({ items, ordered, start, loose }: Tokens.List, width: number): string {
    const gap = loose ? "\n\n" : "\n";
    const texts = items.map(({ tokens }, at) => {
      const mark = ordered ? `${Number(start) + at}. ` : "- ";
      const body = this.#blocks(tokens, width - mark.length, gap);
      return mark + indented(body, " ".repeat(mark.length)).slice(mark.length);
    });
    return texts.join(gap);
  }

  /** A table that is too wide becomes one paragraph for each row, with a line for each column. */
  #table({ header, rows }: Tokens.Table, width: number): string {
    const head = header.map(({ tokens }) => this.#styled("bold", this.#spans(tokens)));
    const body = rows.map((row) => row.map(({ tokens }) => this.#spans(tokens)));
    const widths = head.map((_, at) => {
      return Math.max(...[head, ...body].map((row) => stringWidth(row[at] ?? "")));
    });
    if (widths.reduce((sum, each) => sum + each + 2, -2) > width) {
      return body.map((row) => record(head, row, width)).join("\n\n");
    }
    const rule = widths.map((each) => "-".repeat(each));
    return [head, rule, ...body].map((row) => padded(row, widths)).join("\n");
  }

  #spans(tokens: readonly Token[]): string {
    return tokens.map((token) => this.#span(token as MarkedToken)).join("");
  }

  #span(token: MarkedToken): string {
    if (token.type === "strong") return this.#styled("bold", this.#spans(token.tokens));
    if (token.type === "em") return this.#styled("italic", this.#spans(token.tokens));
    if (token.type === "codespan") return `\`${token.text}\``;
    if (token.type === "link") return this.#spans(token.tokens) + this.#link(token.href);
    if (token.type === "image") return this.#picture(token.text, token.href);
    if (token.type === "html") return this.#html(token.text);
    if ("tokens" in token && token.tokens !== undefined) return this.#spans(token.tokens);
    return "text" in token ? token.text : token.raw;
  }

  /** Styles each word by itself, so that no style spans a line break. */
  #styled(style: "bold" | "italic" | "dim", text: string): string {
    if (!this.#layout.hasColors) return text;
    return text.replaceAll(/\S+/g, (word) => styleText(style, word, { validateStream: false }));
  }

  #html(text: string): string {
    if (text.startsWith("<!--")) return "";
    const [, source] = /^<img [^>]*src="([^"]*)"/.exec(text) ?? [];
    return source === undefined ? text : this.#picture(/alt="([^"]*)"/.exec(text)?.[1], source);
  }

  #picture(description: string | undefined, source: string): string {
    return `Picture${this.#link(source)}: ${description ?? ""}`;
  }

  #link(target: string): string {
    const place = this.#layout.follow(target);
    if (!this.#links.has(place)) {
      this.#linkCount += 1;
      this.#links.set(place, this.#linkCount);
    }
    return this.#styled("dim", `[${this.#links.get(place)}]`);
  }
}

/** Lays out a row of a table as its first cell, with the other cells indented below it. */
function record(head: readonly string[], row: readonly string[], width: number): string {
  const [title = "", ...fields] = row.map((cell, at) => {
    return cell === "" || head[at] === "" ? cell : `${head[at]}: ${cell}`;
  });
  const hanging = (text: string) => wrapped(text, width - 4).replaceAll("\n", "\n    ");
  return joined([hanging(title), ...fields.map((text) => text && `  ${hanging(text)}`)], "\n");
}

function wrapped(text: string, width: number): string {
  return wrapAnsi(text.replaceAll(/[ \n]+/g, " "), width);
}

function joined(parts: readonly string[], gap: string): string {
  return parts.filter((part) => part !== "").join(gap);
}

function indented(text: string, indent: string): string {
  return text.replaceAll(/^(?=.)/gm, indent);
}
