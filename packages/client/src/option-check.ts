import { MeridianError } from "@meridian/wire";
import { optionNames } from "./option-names.ts";

/** The default of an options parameter. A frequent call skips `checkOptions` if it has this. */
export const noOptions: Readonly<Record<never, never>> = Object.freeze({});

const everyName: ReadonlySet<string> = new Set(Object.values(optionNames).flat());
const unit = /(?:ms|millis|secs?|seconds)$/;

/** Accepts any list whose names are the keys of `Options`. Otherwise names those that differ. */
type KeysOf<Options, Name> = [Difference<keyof Options, Name>] extends [never]
  ? unknown
  : { readonly differsFromTheTypeIn: Difference<keyof Options, Name> };
type Difference<A, B> = Exclude<A, B> | Exclude<B, A>;

/**
 * Refuses a misspelt option, which JavaScript would otherwise ignore.
 *
 * Programs pass one object to several calls, and objects that hold their own settings too. So a key
 * is refused only if it resembles one of `names`, no call of the SDK takes it, and it is an own
 * property with a value.
 * @throws {MeridianError} BAD_ARGUMENTS, with the name that was probably meant.
 */
export function checkOptions<Options extends object, Name extends string>(
  options: Options | undefined,
  names: readonly Name[] & KeysOf<Options, Name>,
): void {
  for (const key in options) {
    if (everyName.has(key) || !Object.hasOwn(options, key)) continue;
    const meant = meantBy(key, names);
    if (meant === undefined || options[key] === undefined) continue;
    // As in `{ deadline: "5s", deadlineMs: 5_000 }`, the option may be computed from the key.
    if (meant in options && unit.test(plain(meant)) && stem(key) === stem(meant)) continue;
    throw new MeridianError("BAD_ARGUMENTS", `unknown option "${key}"; did you mean "${meant}"?`);
  }
}

/**
 * The nearest name that differs from a key only by case, separators, its unit, and a few slips.
 * This is narrower than a suggestion needs to be, because a match fails the call.
 */
function meantBy(key: string, names: readonly string[]): string | undefined {
  const candidates = names.filter((name) => name[0] === plain(key)[0]);
  for (const slips of [0, 1, 2]) {
    const meant = candidates.find((name) => {
      if (slips > slipsMax(name)) return false;
      return isWithin(plain(key), plain(name), slips) || isWithin(stem(key), stem(name), slips);
    });
    if (meant !== undefined) return meant;
  }
  return undefined;
}

/** A short name resembles many other words, as `id` does `ip`. */
function slipsMax({ length }: string): number {
  if (length < 3) return 0;
  return length < 9 ? 1 : 2;
}

function plain(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, "");
}

function stem(name: string): string {
  return plain(name).replace(unit, "");
}

/** Whether two words differ by at most `slips` added, dropped, replaced or swapped letters. */
function isWithin(a: string, b: string, slips: number): boolean {
  if (a === b) return true;
  if (slips === 0) return false;
  let at = 0;
  while (a[at] === b[at]) at += 1;
  const skipping = (ofA: number, ofB: number): boolean => {
    return isWithin(a.slice(at + ofA), b.slice(at + ofB), slips - 1);
  };
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at];
  return skipping(1, 0) || skipping(0, 1) || skipping(1, 1) || (isSwapped && skipping(2, 2));
}
