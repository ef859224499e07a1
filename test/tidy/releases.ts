import { type Breach, type TextFile, breach } from "./repository.ts";

/**
 * Finds earlier releases and commits on a page of the manual, which describes only the release
 * `current`. What an upgrade needs stands in the changelog, by version.
 */
export function releaseBreaches({ path, text }: TextFile, current: string): Breach[] {
  const found = (pattern: RegExp) => [...text.matchAll(pattern)];
  const versions = found(version).filter(({ 0: name, index }) => {
    // A benchmark says which release it has measured.
    const isMeasured = path.startsWith("docs/benchmarks/") && measured.test(text.slice(0, index));
    return !isMeasured && name.localeCompare(current, "en", { numeric: true }) < 0;
  });
  const releases = upgradePages.includes(path) ? [] : [...versions, ...found(earlier)];
  const report = ({ 0: words, index }: RegExpExecArray, remedy: string): Breach =>
    breach(path, text.slice(0, index).split("\n").length, `"${words}": ${remedy}`);
  return [
    ...releases.map((match) => report(match, "move this to CHANGELOG.md")),
    ...found(commit).map((match) => report(match, "name a version, not a commit")),
  ];
}

/** The pages that may name earlier releases. */
const upgradePages: readonly string[] = ["docs/operating/upgrading.md", "docs/known-issues.md"];

/** Three numbers that are no part of an IP address. */
const version = /(?<![\w.])\d+\.\d+\.\d+(?!\.?\d)/g;
const measured = /Meridian\s$/;
/** That earlier releases "cannot run" on finalized data is what finalizing means today. */
const earlier = /\b(?:earlier|older)\s+(?:release|SDK)s?\b(?!\s+cannot\s+run)/gi;
/** An abbreviated or a whole hash, with a digit and a letter, in backticks or after "commit". */
const commit = /(?<=`|\bcommit\s)(?=[a-f]*\d)(?=\d*[a-f])(?:[\da-f]{7,10}|[\da-f]{40})\b/g;
