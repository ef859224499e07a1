/**
 * Returns advice if a path has unexpanded shell syntax or word processor artifacts, or undefined if
 * it is usable as is. Such a path would create a directory with that literal name.
 */
export function faultOfPath(path: string): string | undefined {
  const [home] = /^~[^/]*(?=\/|$)/.exec(path) ?? [];
  if (home !== undefined) {
    const name = `./${path} for one of that name`;
    return `${home} stands for no directory here: write the whole path, or ${name}`;
  }
  const [variable] = /^\$\w+|\$\{[^}]*\}/.exec(path) ?? [];
  if (variable !== undefined) return `${variable} is not filled in here: write the whole path`;
  if (/^["'“”„‘’«»]|["“”«»]$/.test(path))
    return "quotation marks are no part of a path: delete them";
  if (/^\s|\s$/.test(path))
    return "a space at the beginning or the end is no part of a path: delete it";
  return /^file:/i.test(path) ? "write a path, not a URL" : undefined;
}
