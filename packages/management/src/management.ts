import type { ManagementHandlers } from "@meridian/transport";
import { accessMethods } from "./access-methods.ts";
import type { TreeContext } from "./admin-context.ts";
import { homeMethods } from "./home-methods.ts";
import { journalMethods } from "./journal-methods.ts";
import { quotaMethods } from "./quota-methods.ts";
import { revocationMethods } from "./revocation-methods.ts";
import { tokenMethods } from "./token-methods.ts";

/** The methods that read and write znodes for their caller. They keep no state between calls. */
export function managementHandlers(context: TreeContext): ManagementHandlers {
  return {
    ...quotaMethods(context),
    ...accessMethods(context),
    ...revocationMethods(context),
    ...tokenMethods(context),
    ...homeMethods(context),
    ...journalMethods(context),
  };
}
