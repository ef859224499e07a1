import { addressForm, meantAddress, parseAddress } from "@meridian/input";
import * as z from "zod";

/**
 * The name of a node, a region or a voter group. The `title` of a schema is its type name in the
 * reference documentation.
 */
export const name: z.ZodString = z
  .string()
  .refine(
    (text) => /^[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?$/.test(text),
    "a name of lower-case letters, digits, dots and dashes (at most 63)",
  )
  .meta({ title: "name" });

/** An address to listen on. */
export const address: z.ZodString = z
  .string(addressForm)
  .superRefine((text, context) => {
    if (parseAddress(text) !== undefined) return;
    const params = { meant: meantAddress(text) };
    context.addIssue({ code: "custom", message: addressForm, params });
  })
  .meta({ title: "host:port" });

/** An address to connect to. Port 0 is not allowed. */
export const reachable: z.ZodString = address.refine(
  (text) => parseAddress(text)?.port !== 0,
  "an address with a port that others can connect to",
);

/** A duration of up to one day. */
export const milliseconds: z.ZodInt = z.int().min(1).max(86_400_000);

/** A text that YAML may read as a number. `form` says what is expected, whatever is found. */
export function scalar(form: string, isValid: (text: string) => boolean): z.ZodType<string> {
  return z.union([z.string(), z.number().transform(String)], form).refine(isValid, form);
}
