/** Preloaded to take Meridian's packages from the checkout in `MERIDIAN_SOURCES`, if set. */
import { register } from "node:module";

const checkout = process.env["MERIDIAN_SOURCES"];
if (checkout !== undefined) register("./sources-hooks.mjs", import.meta.url, { data: checkout });
