/** Checks that each alert leads to its runbook. */
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";
import { parse } from "yaml";

import { link } from "./reference/markdown.ts";

const textOf = (path: string): string =>
  readFileSync(new URL(`../${path}`, import.meta.url), "utf8");

const { groups } = parse(textOf("deploy/prometheus/meridian.rules.yaml")) as {
  groups: { rules: { alert?: string; annotations?: { runbook_url?: string } }[] }[];
};
const alerts = groups.flatMap(({ rules }) => rules).filter(({ alert }) => alert !== undefined);

test.for(alerts)("$alert links to a heading of the manual", ({ annotations }) => {
  const [page = "", anchor] = annotations?.runbook_url?.split("#") ?? [];
  expect(page).toMatch(/^docs\/.*\.md$/);
  const prose = textOf(page).replaceAll(/^ *```.*?^ *```$/gms, "");
  const headings = prose.match(/(?<=^#+ ).*/gm) ?? [];
  expect(headings.map((heading) => link(heading, ""))).toContain(`[](#${anchor})`);
});

test("the table of sections has every alert, and no other", () => {
  const rows = textOf("docs/operating/when-things-go-wrong.md").match(/^\| `.*/gm) ?? [];
  const listed = new Set(rows.join().match(/(?<=`)Meridian\w+/g));
  expect(listed).toEqual(new Set(alerts.map(({ alert }) => alert)));
});
