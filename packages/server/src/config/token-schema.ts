import { isAbsolute, resolve } from "node:path";

import type { TokenSettings } from "@meridian/security";
import { isLoopback } from "@meridian/transport/address";
import * as z from "zod";

import { filePath } from "./path-schema.ts";
import { name } from "./value-schema.ts";

const isUrl = (text: string): boolean => /^https?:/.test(text);
/**
 * Rejects plain HTTP except on loopback, because an attacker who replaces the keys in transit can
 * forge tokens.
 */
export const isSafe = (text: string): boolean =>
  !text.startsWith("http:") || (URL.canParse(text) && isLoopback(`${new URL(text).hostname}:80`));

const issuer = z.strictObject({
  issuer: z.string().min(1).describe("Required value of the `iss` claim."),
  jwks: filePath
    .refine(isSafe, "a file path or an https URL")
    .meta({ title: "file path or URL" })
    .describe("Public keys of the issuer (JWKS). A URL must use HTTPS, except on loopback."),
  audience: z
    .union([z.string().min(1), z.array(z.string().min(1)).min(1)], {
      error: "a name or a list of names",
    })
    .describe("Accepted values of the `aud` claim. One match is enough."),
  prefix: name
    .optional()
    .describe(
      "Sets its names apart: with `corp`, `ann` is `user:corp:ann`. Required with several " +
        "issuers; those with `none`, or with the same prefix, share their names.",
    ),
  groupsClaim: z
    .string()
    .min(1)
    .optional()
    .describe(
      "Claim that lists the caller's user groups: a name, or a path such as `realm_access.roles`.",
    ),
});

/** The `tokens` section of a node's configuration. */
export const tokensSchema: z.ZodType<TokenSettings> = z
  .strictObject({
    issuers: z.array(issuer).default([]).describe("Trusted issuers of signed bearer tokens (JWT)."),
    secrets: filePath
      .optional()
      .describe("File of static bearer tokens from `meridian token create`."),
    issuingKey: filePath
      .optional()
      .describe(
        "File with a secret of at least 32 characters, the same on all nodes. With it, the node " +
          "accepts the bearer tokens that admins issue with `meridian token issue`.",
      ),
    admins: z
      .array(z.string().regex(/^(?:user|group):./, "user:NAME or group:NAME"))
      .default([])
      .describe("Holders of bearer tokens with the admin role, as `user:NAME` or `group:NAME`."),
  })
  .refine(
    ({ issuers, secrets, issuingKey }) =>
      issuers.length > 0 || (secrets ?? issuingKey) !== undefined,
    "`issuers`, `secrets` or `issuingKey`",
  );

/** Resolves the file paths of token settings against a directory. */
export function tokensBelow(directory: string, settings: TokenSettings): TokenSettings {
  const at = (path: string): string => (isAbsolute(path) ? path : resolve(directory, path));
  const { issuers, secrets, issuingKey, admins } = settings;
  return {
    admins,
    secrets: secrets === undefined ? undefined : at(secrets),
    ...(issuingKey !== undefined && { issuingKey: at(issuingKey) }),
    issuers: issuers.map((each) => ({
      ...each,
      jwks: isUrl(each.jwks) ? each.jwks : at(each.jwks),
    })),
  };
}
