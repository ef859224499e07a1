import type { Use } from "@meridian/zones";
import type { RecipeClient, RecipeContext } from "./recipe-context.ts";
import { requireUse } from "./waiting/zone-use.ts";

/** Base class of all recipes. It holds the recipe's path and client. */
export abstract class Recipe<Context extends RecipeContext = RecipeContext> {
  readonly path: string;
  readonly #context: Context;

  constructor(context: Context, path: string) {
    this.#context = context;
    this.path = path;
  }

  protected get context(): Context {
    return this.#context;
  }

  protected get client(): RecipeClient {
    return this.#context.client;
  }

  /** @throws {MeridianError} UNSUPPORTED or BAD_ARGUMENTS if the zone does not support the use. */
  protected require(use: Use): void {
    requireUse(this.#context, this.path, use);
  }
}
