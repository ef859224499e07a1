import { version } from "@meridian/server/version";
import { Command } from "commander";

import { addBackendsCommands } from "./command/backends.ts";
import { addBackupCommands } from "./command/backups/backup.ts";
import { addBenchCommands } from "./command/bench.ts";
import { addChaosCommands } from "./command/chaos.ts";
import { addCompletionCommands } from "./command/completion.ts";
import { addConflictCommands } from "./command/conflict.ts";
import { addDataCommands } from "./command/data.ts";
import { addDebugCommands } from "./command/debug.ts";
import { addDeploymentCommands } from "./command/deployment.ts";
import { addDnsCommand } from "./command/dns.ts";
import { addEventCommands } from "./command/events.ts";
import { addFleetCommands } from "./command/fleet.ts";
import { addGamedayCommands } from "./command/gameday.ts";
import { groupCommands } from "./command/help/groups.ts";
import { fitHelp } from "./command/help-layout.ts";
import { addHelpCommand } from "./command/help/help.ts";
import { addHomesCommands } from "./command/zones/homes.ts";
import { addImportCommand } from "./command/import.ts";
import { addMigrateCommands } from "./command/migrate.ts";
import { checkOptionPaths } from "./command/option-paths.ts";
import type { Output } from "./command/options.ts";
import { takeOtherNames } from "./command/other-names.ts";
import { checkPath } from "./command/path-check.ts";
import { addPlanCommands } from "./command/plan.ts";
import { addPlatformCommands } from "./command/platform.ts";
import { programHelp } from "./command/program-help.ts";
import { addQuotaCommands } from "./command/quota.ts";
import { addRecipeCommands } from "./command/recipe.ts";
import { addScaleCommand } from "./command/scale.ts";
import { addAccessCommands, addAuditCommand } from "./command/security/access.ts";
import { addSecurityCommands } from "./command/security/certificates.ts";
import { addTokenCommands } from "./command/security/token.ts";
import { addSharedValueCommands } from "./command/shared-value.ts";
import { addStoreCommands } from "./command/store.ts";
import { addGroupCommands } from "./command/zones/group.ts";
import { addRegionCommands } from "./command/zones/region.ts";
import { addZoneCommands } from "./command/zones/zone.ts";
import { takeDefaultNode } from "./connection/default-node.ts";
import { chooseClaim } from "./connection/admin-claim.ts";
import { takeContext } from "./context/chosen-context.ts";
import { terminalWidth } from "./output/fitting-table.ts";
import { checkEmptyArguments, refuseEmptyOptions } from "./text/empty-values.ts";

/**
 * Builds the `meridian` command tree. Implementations load lazily, so a simple read does not pay
 * for loading the server. With JSON output, the caller must report parse errors.
 */
export function createProgram(output: Output): Command {
  const program = new Command("meridian")
    .description("A coordination service for many regions: what etcd and ZooKeeper are for one")
    .version(version())
    .showSuggestionAfterError()
    .enablePositionalOptions()
    .exitOverride()
    .hook("preAction", async (_, command) => {
      await checkPath(command);
      checkEmptyArguments(command);
      checkOptionPaths(command);
      takeContext(command);
      chooseClaim(command);
      await takeDefaultNode(command);
    })
    .addHelpText("after", programHelp);
  program.configureOutput({
    writeOut: (text) => void process.stdout.write(fitHelp(text, terminalWidth() ?? 80)),
    ...(output === "json" && { writeErr: () => {} }),
  });
  addPlatformCommands(program);
  addDataCommands(program);
  addEventCommands(program);
  addRecipeCommands(program);
  addZoneCommands(program);
  addRegionCommands(program);
  addGroupCommands(program);
  addStoreCommands(program);
  addHomesCommands(program);
  addSharedValueCommands(program);
  addConflictCommands(program);
  addQuotaCommands(program);
  addFleetCommands(program);
  addDebugCommands(program);
  addChaosCommands(program);
  addGamedayCommands(program);
  addBackupCommands(program);
  addImportCommand(program);
  addMigrateCommands(program);
  addBackendsCommands(program);
  addDeploymentCommands(program);
  addPlanCommands(program);
  addDnsCommand(program);
  addScaleCommand(program);
  addSecurityCommands(program);
  addTokenCommands(program);
  addAccessCommands(program);
  addAuditCommand(program);
  addBenchCommands(program);
  addCompletionCommands(program);
  addHelpCommand(program);
  groupCommands(program);
  takeOtherNames(program);
  refuseEmptyOptions(program);
  return program;
}
