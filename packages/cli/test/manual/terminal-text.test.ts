import { stripVTControlCharacters } from "node:util";

import { expect, test } from "vitest";

import { terminalText } from "../../src/manual/terminal-text.ts";

const markdown = `# Title

A **bold** [link](one) to \`<code>\` & a [second](two), and [one](one) again.

<!-- a comment -->

## Steps

1. A step that is too long for a line.
   - A part.

\`\`\`sh
a command that is longer than a line
\`\`\`

| a | b |
| - | - |
| one | two |

| kind | waits for |
| - | - |
| strict | two of the three regions that have a site |

<img src="map" alt="A map">
`;

function laidOut(hasColors: boolean): string {
  const follow = (target: string): string => `open ${target}`;
  return terminalText(markdown, { width: 30, hasColors, follow });
}

test("prose and tables fit the width, code stays whole, and a section ends with its links", () => {
  expect(laidOut(false)).toBe(`Title
=====

A bold link[1] to \`<code>\` & a
second[2], and one[1] again.

  [1] open one
  [2] open two

Steps
-----

1. A step that is too long for
   a line.
   - A part.

    a command that is longer than a line

a    b
---  ---
one  two

kind: strict
  waits for: two of the
    three regions that have a
    site

Picture[3]: A map

  [3] open map
`);
});

test("styles do not change the layout", () => {
  expect(laidOut(true)).not.toBe(laidOut(false));
  expect(stripVTControlCharacters(laidOut(true))).toBe(laidOut(false));
});
