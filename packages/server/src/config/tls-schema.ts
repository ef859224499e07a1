import { faultOfIdentityRule } from "@meridian/transport/identity-mapping";
import * as z from "zod";

import { filePath } from "./path-schema.ts";
import type { NodeTls } from "./settings.ts";

const pattern = z.string().optional();
const identityRule = z
  .strictObject({
    uri: pattern.describe("Pattern for the certificate's URI, with placeholders such as `{name}`."),
    dns: pattern.describe("Pattern for one of the certificate's DNS names."),
    commonName: pattern.describe("Pattern for the certificate's common name."),
    identity: z
      .string()
      .describe(
        "Resulting `meridian://PLATFORM/REGION/ROLE/NAME`. Region and name may use placeholders.",
      ),
  })
  .superRefine((rule, context) => {
    const message = faultOfIdentityRule(rule);
    if (message !== undefined)
      context.addIssue({ code: "custom", message, params: { rule: true } });
  });

/** The `tls` section of a node's configuration. */
export const tlsSchema: z.ZodType<NodeTls | "off"> = z.union(
  [
    z.literal("off"),
    z.strictObject({
      authority: filePath.describe("CA certificates that the platform trusts, in PEM format."),
      certificate: filePath.describe("Certificate of this node. It is reloaded when it changes."),
      key: filePath.describe("Private key of this node."),
      plain: z
        .literal("accept")
        .optional()
        .describe("Also accepts plain-text connections, while a platform migrates to TLS."),
      identities: z
        .array(identityRule)
        .min(1)
        .optional()
        .describe(
          "Rules that map certificates of another CA to identities. The first match applies, and " +
            "a certificate without a match is refused.",
        ),
      allowAll: z
        .literal(true)
        .optional()
        .describe(
          "Admits certificates of the CA that have no identity. If the node's own has none, " +
            "every certificate has full access.",
        ),
      revocations: z
        .literal("ignore")
        .optional()
        .describe(
          "Accepts revoked certificates, " +
            "to recover from a revocation that caused a loss of quorum.",
        ),
    }),
  ],
  "off, or the files `authority`, `certificate` and `key`, from `meridian certs issue`",
);
