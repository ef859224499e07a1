/** Maximum nesting of JSON and YAML. What walks a deeper value could exhaust the stack. */
export const depthMax = 256;

/**
 * Parses JSON strictly. Rejects duplicate keys, of which `JSON.parse` keeps the last, and lone
 * surrogates, which would be corrupted when stored.
 * @throws {SyntaxError} with a description of the problem.
 */
export function parseJson(text: string): unknown {
  if (isTooDeep(text)) throw new SyntaxError(`nested more than ${depthMax} levels deep`);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new SyntaxError(faultOfJson(text), { cause });
  }
  const double = doubledKey(text);
  if (double !== undefined) throw new SyntaxError(`duplicate key "${double}"`);
  const broken = brokenText(value);
  if (broken === undefined) return value;
  throw new SyntaxError(`unpaired surrogate in ${JSON.stringify(broken)}`);
}

/** Whether JSON, valid or not, is nested more deeply than `depthMax`. */
export function isTooDeep(json: string): boolean {
  let depth = 0;
  for (let index = 0; index < json.length && depth <= depthMax; index += 1) {
    const letter = json[index];
    if (letter === "{" || letter === "[") depth += 1;
    else if (letter === "}" || letter === "]") depth -= 1;
    else if (letter === '"') index = endOfString(json, index) - 1;
  }
  return depth > depthMax;
}

/** Describes a JSON syntax error and its position. */
function faultOfJson(text: string): string {
  if (text.trim() === "") return "the input is empty";
  let whole = 0;
  let broken = text.length + 1;
  while (broken - whole > 1) {
    const middle = Math.floor((whole + broken) / 2);
    if (isBroken(text.slice(0, middle))) broken = middle;
    else whole = middle;
  }
  if (broken > text.length) return "unexpected end of input";
  const before = text.slice(0, whole).split("\n");
  const column = `column ${(before.at(-1)?.length ?? 0) + 1}`;
  const place = text.trim().includes("\n") ? `line ${before.length}, ${column}` : column;
  const letter = JSON.stringify(String.fromCodePoint(text.codePointAt(whole) ?? 0));
  const isComma = /,\s*$/.test(text.slice(0, whole)) && /[\]}]/.test(letter);
  return `unexpected ${letter}${isComma ? " after a comma" : ""} at ${place}`;
}

/** Whether a prefix of a JSON text is invalid, rather than merely incomplete. */
function isBroken(beginning: string): boolean {
  try {
    JSON.parse(beginning);
    return false;
  } catch (error) {
    const { message } = error as Error;
    const [, place = 0] = /position (\d+)/.exec(message) ?? [];
    return !/Unexpected end|Unterminated/.test(message) && Number(place) < beginning.length;
  }
}

/** Returns the first duplicate object key in valid JSON, if any. */
export function doubledKey(json: string): string | undefined {
  // Stack of the keys seen in each enclosing object, with undefined for an array.
  const around: (Set<string> | undefined)[] = [];
  for (let index = 0; index < json.length; index += 1) {
    const letter = json[index];
    if (letter === "{") around.push(new Set());
    else if (letter === "[") around.push(undefined);
    else if (letter === "}" || letter === "]") around.pop();
    else if (letter === '"') {
      const end = endOfString(json, index);
      if (isKey(json, end)) {
        const key = JSON.parse(json.slice(index, end)) as string;
        const keys = around.at(-1);
        if (keys?.has(key) === true) return key;
        keys?.add(key);
      }
      index = end - 1;
    }
  }
  return undefined;
}

/** Returns the index just after a string's closing quote. */
function endOfString(json: string, start: number): number {
  for (let end = json.indexOf('"', start + 1); end !== -1; end = json.indexOf('"', end + 1)) {
    let slashes = 0;
    while (json[end - 1 - slashes] === "\\") slashes += 1;
    if (slashes % 2 === 0) return end + 1;
  }
  return json.length;
}

function isKey(json: string, end: number): boolean {
  let next = end;
  while (/\s/.test(json[next] ?? "")) next += 1;
  return json[next] === ":";
}

function brokenText(value: unknown): string | undefined {
  if (typeof value === "string") return value.isWellFormed() ? undefined : value;
  if (typeof value !== "object" || value === null) return undefined;
  for (const [key, part] of Object.entries(value)) {
    const broken = brokenText(key) ?? brokenText(part);
    if (broken !== undefined) return broken;
  }
  return undefined;
}
