import { useEffect, useState } from "preact/hooks";

/** The pages in the navigation bar. */
export const pages = [
  "overview",
  "stores",
  "charts",
  "nodes",
  "replication",
  "events",
  "data",
  "backups",
  "conflicts",
  "sessions",
  "cost",
] as const;

/** The name of a page. */
export type PageName = (typeof pages)[number];

/** A page and its subject: a store, a node, a region for `charts`, or "". */
export interface Route {
  readonly page: PageName;
  readonly subject: string;
}

/** Returns the link to a page. */
export function linkTo(page: PageName, subject: string = ""): string {
  return subject === "" ? `#${page}` : `#${page}?${new URLSearchParams({ name: subject })}`;
}

/** Reads the route from the URL fragment, so that pages can be linked to. */
export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const onChange = (): void => {
      setHash(location.hash);
      scrollTo(0, 0);
    };
    setHash(location.hash);
    addEventListener("hashchange", onChange);
    return () => removeEventListener("hashchange", onChange);
  }, []);
  const [path, query] = hash.split("?");
  const page = pages.find((name) => `#${name}` === path) ?? "overview";
  return { page, subject: new URLSearchParams(query).get("name") ?? "" };
}
