export { withRecipes } from "./recipes/recipes.ts";
export { withDetours } from "./router/detours.ts";
export { withRouting } from "./router/routing.ts";
export { forwardedAccess } from "./forwarded-access.ts";
