import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ask } from "./state.ts";

/** The response to the last attempt at a query, or its error ("" if it succeeded). */
export interface Answer<T> {
  readonly answer: T | undefined;
  readonly error: string;
}

/** Polls an API path while the component is mounted. A changed query discards the old response. */
export function useAnswer<T>(
  path: string,
  about: Readonly<Record<string, string>> = {},
  periodMs: number = 5_000,
): Answer<T> {
  const query = `${path}?${new URLSearchParams(about)}`;
  const [last, setLast] = useState<Answer<T> & { readonly query: string }>();
  useEffect(() => {
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const poll = async (): Promise<void> => {
      let answer: T | undefined;
      let error = "";
      try {
        answer = await ask<T>(path, about);
      } catch (failure) {
        error = (failure as Error).message;
      }
      if (!isCurrent) return;
      setLast({ query, answer, error });
      timer = setTimeout(() => void poll(), periodMs);
    };
    void poll();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [query]);
  return last?.query === query ? last : { answer: undefined, error: "" };
}

/** Shows an error or empty-state message in place of a list. */
export function Note(props: {
  readonly error: string;
  readonly isEmpty: boolean;
  readonly empty: string;
}): JSX.Element | null {
  if (props.error !== "") return <p class="bad note">{props.error}</p>;
  return props.isEmpty ? <p class="quiet">{props.empty}</p> : null;
}

/** Says that a list or a sum lacks what some nodes or regions know. */
export function Lacking(props: {
  readonly what: string;
  readonly of: readonly string[] | undefined;
}): JSX.Element | null {
  const { what, of = [] } = props;
  if (of.length === 0) return null;
  const names =
    of.length > 6 ? `${of.slice(0, 5).join(", ")} and ${of.length - 5} more` : of.join(", ");
  return <p class="unknown note">{`Not known: ${what} of ${names}.`}</p>;
}
