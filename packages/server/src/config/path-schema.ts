import { faultOfPath } from "@meridian/input";
import * as z from "zod";

/** Schema for a file or directory path. `form` describes the expected value in type errors. */
export function pathSchema(form?: string): z.ZodType<string> {
  return z
    .string(form)
    .min(1)
    .superRefine((text, context) => {
      const message = faultOfPath(text);
      if (message === undefined) return;
      context.addIssue({ code: "custom", message, params: { rule: true } });
    })
    .meta({ title: "file path" });
}

/** Path of a file or directory in a configuration. */
export const filePath: z.ZodType<string> = pathSchema();

/** An absolute path in the tree. */
export const pathPrefix: z.ZodString = z
  .string()
  .refine((text) => /^\/(?:[^/]+(?:\/[^/]+)*)?$/.test(text), "an absolute path such as /shared")
  .meta({ title: "tree path" });
