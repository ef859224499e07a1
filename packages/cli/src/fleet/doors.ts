import type { FleetStatus } from "@meridian/admin";
import type { IDoorClient, IDoorStatus } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { lookAtFleet, withChannel } from "./fleet.ts";

const head = ["SYSTEM", "ADDRESS", "ROOT", "NODE", "REGION", "CLIENTS"];
const clientHead = ["CLIENT", "AT", "PROGRAM", "SESSION", "SINCE", "REQUESTS", "WATCHES"];

/** Deadline for each node's response. */
const answerMsMax = 3_000;

/** A door and the node that serves it. */
interface Door extends IDoorStatus {
  readonly node: string;
  readonly region: string;
}

/** The doors of all nodes, and the nodes that did not respond. */
interface FoundDoors {
  readonly open: readonly Door[];
  readonly unreachable: readonly string[];
}

/**
 * `meridian doors`: lists the ZooKeeper and etcd listeners and their clients. Exits with code 8
 * (partial) if some nodes do not respond.
 */
export async function doors(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const { open, unreachable } = await findDoors(choice);
  if (output === "json") await printJson({ doors: open, unreachable });
  else await print(textOf(open));
  if (output !== "json") for (const node of unreachable) note(`${node} is not responding`);
  return unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

/** Asks every node for its doors. One that is silent gets only the rest of the timeout. */
export async function findDoors(
  choice: PlatformChoice,
  look: () => Promise<FleetStatus> = () => lookAtFleet(choice),
): Promise<FoundDoors> {
  const untilMs = performance.now() + (choice.timeout ?? Infinity);
  const { nodes } = await look();
  const restMs = Math.ceil(Math.min(answerMsMax, Math.max(1, untilMs - performance.now())));
  const unreachable: string[] = [];
  const found = await Promise.all(
    nodes.map(async ({ node, region, address, role, status }): Promise<readonly Door[]> => {
      // Edges and witnesses have no doors.
      if (role === "edge" || role === "witness") return [];
      try {
        const ask = { deadlineMs: status === undefined ? restMs : answerMsMax };
        const answer = await withChannel(address, (channel) => channel.doors(ask));
        return answer.doors.map((door) => ({ ...door, node, region }));
      } catch (error) {
        if ((error as { readonly code?: unknown }).code === "PERMISSION_DENIED") throw error;
        unreachable.push(node);
        return [];
      }
    }),
  );
  return { open: found.flat(), unreachable };
}

function textOf(open: readonly Door[]): string {
  if (open.length === 0) return "no doors are configured; see `doors` in the node configuration\n";
  const rows = open.map(({ system, address, root, node, region, clients }) => {
    return [system, address, root, node, region, clients.length];
  });
  const clients = open.flatMap((door) => door.clients.map((client) => rowOf(client, door)));
  return `${table(head, rows)}${clients.length === 0 ? "" : `\n${table(clientHead, clients)}`}`;
}

function rowOf(client: IDoorClient, { system }: Door): readonly unknown[] {
  const { address, program, sessionId, connectedMs, requests, watches } = client;
  const seconds = `${Math.round(connectedMs / 1000)} s`;
  return [address, system, program, sessionId === 0 ? "" : sessionId, seconds, requests, watches];
}
