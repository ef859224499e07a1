/** The process that `scenario.ts` starts. Arguments: a scenario, and its arguments as JSON. */
import { losses } from "./losses.ts";
import { programs } from "./programs.ts";
import { sickSite } from "./sick-site.ts";
import { flood, lossyLinks, stalls, throttledNodes } from "./strains.ts";
import { upgrade } from "./upgrade.ts";

/** Each scenario starts a fleet, and throws if it finds a fault. */
export const scenarios = {
  flood,
  losses,
  lossyLinks,
  programs,
  sickSite,
  stalls,
  throttledNodes,
  upgrade,
};

// Exit handlers end the fleet, and a signal alone would skip them.
process.once("SIGTERM", () => process.exit(1));
const [name, args = ""] = process.argv.slice(2);
await Reflect.apply(scenarios[name as keyof typeof scenarios], undefined, JSON.parse(args) as []);
process.exit(0);
