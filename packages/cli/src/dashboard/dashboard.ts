import { spawn } from "node:child_process";

import type { SessionView } from "@meridian/admin";
import type { Dashboard } from "@meridian/dashboard";
import { FleetObserver, startChecks } from "@meridian/fleet";
import { parseAddress, wrongAddress } from "@meridian/input";

import { accessTo } from "../connection/fleet-access.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { note } from "../output/print.ts";
import { faultActions, fleetActions } from "./actions.ts";
import { callJson } from "./json-calls.ts";
import { DataQuestions } from "./questions.ts";

/** Where `meridian dashboard` listens, and whether it opens a browser. */
export interface DashboardChoice extends PlatformChoice {
  readonly listen: string;
  readonly open: boolean;
}

/** `meridian dashboard`: serves the page until the command is interrupted. */
export async function dashboard(choice: DashboardChoice): Promise<void> {
  const served = await openDashboard(choice, choice.listen);
  note(`the dashboard is at ${served.url}; Ctrl-C ends it`);
  if (choice.open && process.stdout.isTTY) openBrowser(served.url);
  await new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => resolve());
  });
  await served.close();
}

/** Serves the page of a platform at `host:port`. */
export async function openDashboard(choice: PlatformChoice, listen: string): Promise<Dashboard> {
  const { serveDashboard } = await import("@meridian/dashboard");
  const at = parseAddress(listen);
  if (at === undefined) throw usageError(`--listen is ${wrongAddress(listen)}`);
  const control = findPlatform(choice).topology?.control;
  const access = accessTo(choice);
  const observer = new FleetObserver(access);
  const data = new DataQuestions(choice);
  const served = await serveDashboard({
    ...at,
    look: () => observer.look(),
    events: (fleet) => observer.events(fleet),
    startChecks: () => startChecks(access),
    actions: [...fleetActions(choice), ...(control === undefined ? [] : faultActions(control))],
    questions: {
      data: (about) => data.node(about.get("path") ?? "/"),
      journal: () => data.losses(),
      cost: () => observer.cost(),
      sessions: async () => ({ sessions: (await observer.sessions()).map(sessionJson) }),
    },
    call: (call) => callJson(call, (node) => observer.channelTo(node)),
    nowMs: () => Date.now(),
  });
  return {
    url: served.url,
    async close() {
      await Promise.all([served.close(), data.close()]);
      observer.close();
    },
  };
}

function sessionJson({ connection, ...session }: SessionView): object {
  return { ...session, client: connection?.address, region: connection?.region };
}

function openBrowser(url: string): void {
  const command = process.platform === "darwin" ? "open" : "xdg-open";
  const browser = spawn(command, [url], { stdio: "ignore", detached: true });
  // Without a browser the address above is enough.
  browser.once("error", () => {});
  browser.unref();
}
