/** The parts of a server that need no socket, exported as `@meridian/server/harness`. */
export { platformOf } from "../src/listeners/door-owner.ts";
export { unlistClosedDoors } from "../src/listeners/member-list.ts";
export { withRecipes } from "../src/recipes/recipes.ts";
export { withDetours } from "../src/router/detours.ts";
export { refusalToken } from "../src/router/refusal-token.ts";
export { withRouting } from "../src/router/routing.ts";
