import { MeridianError } from "./errors.ts";

/**
 * Refuses the arguments of an operator's call if one is text of only spaces and commas, or if a
 * list at any depth has such an item. Undefined arguments pass. Other fields of a nested record,
 * such as a zone, are left to the rules of that record.
 * @throws {MeridianError} BAD_ARGUMENTS, with the name of the argument.
 */
export function refuseEmptyNames(values: object): void {
  for (const [name, value] of Object.entries(values)) check(name, value);
}

function check(name: string, value: unknown): void {
  if (typeof value === "string" && /^[\s,]*$/.test(value)) {
    throw new MeridianError("BAD_ARGUMENTS", `${name} is empty: give it a value`);
  }
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
  for (const [key, inner] of Object.entries(value)) {
    if (Array.isArray(value)) check(`${name}[${key}]`, inner);
    else if (typeof inner === "object") check(`${name}.${key}`, inner);
  }
}
