import type { SessionView } from "@meridian/admin";
import type { Platform, TokenAccess } from "@meridian/dashboard";
import { FleetObserver, startChecks } from "@meridian/fleet";
import type { ClientTls } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";

import { accessTo } from "../connection/fleet-access.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { askFirst } from "../fleet/fleet.ts";
import { faultActions, fleetActions } from "./actions.ts";
import { callJson, isChange } from "./json-calls.ts";
import { DataQuestions } from "./questions.ts";

/** Deadline for each call that a poll makes. */
const deadlineMs = 2_000;

/**
 * Returns a platform handle that uses the command's own credentials, and supports consistency
 * checks and local fault injection.
 */
export function ownPlatform(choice: PlatformChoice): Platform {
  const control = findPlatform(choice).topology?.control;
  return {
    ...platformOf(choice),
    startChecks: () => startChecks(accessTo(choice)),
    actions: [...fleetActions(choice), ...(control === undefined ? [] : faultActions(control))],
  };
}

/**
 * Lets visitors reach the platform with their own tokens, so that the nodes authorize and audit
 * each call as the visitor. The command's certificate is not sent, because a node would combine the
 * certificate's permissions with the token's. Without a certificate, a node with TLS responds only
 * if the token is valid.
 */
export function tokenAccess(choice: PlatformChoice, own: () => ClientTls): TokenAccess {
  const tls = (): ClientTls => ({ authority: own().authority });
  const choiceOf = (token: string): PlatformChoice => {
    return { ...choice, credentials: { tls, bearerToken: () => token } };
  };
  return {
    refusalOf: (token) =>
      askFirst(choiceOf(token), (channel, deadlineMs) =>
        channel.topology({ deadlineMs }).then(() => undefined, reasonOf),
      ),
    platformOf: (token) => platformOf(choiceOf(token)),
  };
}

/** Returns a node's reason for refusing a caller, and rethrows any other error. */
function reasonOf(error: unknown): string {
  const refusals = ["UNAUTHENTICATED", "PERMISSION_DENIED"];
  if (error instanceof MeridianError && refusals.includes(error.code)) return error.description;
  throw error;
}

function platformOf(choice: PlatformChoice): Platform {
  const access = accessTo(choice);
  let isClosed = false;
  // A poll still in progress when the login ends would otherwise leak connections.
  const channelOpener = async () => {
    const open = await access.channelOpener();
    return (address: string) => {
      if (isClosed) throw new Error("the login session has ended");
      return open(address);
    };
  };
  const observer = new FleetObserver({ ...access, channelOpener });
  const data = new DataQuestions(choice);
  return {
    look: () => observer.look(true),
    events: (fleet) => observer.events(fleet),
    usage: async (node) => await (await observer.channelTo(node)).usage({ deadlineMs }),
    async membership(node) {
      return (await (await observer.channelTo(node)).members({ deadlineMs })).membership;
    },
    actions: fleetActions(choice),
    questions: {
      data: (about) => data.node(about.get("path") ?? "/"),
      journal: async () => await data.losses(await observer.regions()),
      stores: (about) => observer.stores(about.get("name") ?? ""),
      clients: (about) => observer.clients(about.get("store") ?? ""),
      cost: () => observer.cost(),
      sessions: async () => {
        const { sessions: all, unreachable } = await observer.sessions();
        const sessions = all.toSorted((a, b) => {
          return a.cluster.localeCompare(b.cluster) || a.session - b.session;
        });
        return { sessions: sessions.map(sessionJson), unreachable };
      },
    },
    gateway: {
      changes: isChange,
      call: (call) => callJson(call, (node) => observer.channelTo(node)),
    },
    nowMs: () => Date.now(),
    async close() {
      isClosed = true;
      observer.close();
      await data.close();
    },
  };
}

function sessionJson({ connection, ...session }: SessionView): object {
  return { ...session, client: connection?.address, region: connection?.region };
}
