/** The column `proof` of `methodRules` is held against a real node that has lost its quorum. */
import grpc from "@grpc/grpc-js";
import { sessionString } from "@meridian/serving";
import { type CallRule, methodRules } from "@meridian/transport";
import {
  AdminService,
  decodeStatusDetails,
  type Method,
  RecipesService,
  STATUS_DETAILS_KEY,
} from "@meridian/wire";
import { expect, test } from "vitest";

import { adminSamples, type Samples } from "../admin-api/samples.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const path = "/regions/local/a";
const session = sessionString(new Uint8Array(24).fill(7), path);

const ofRecipes: Samples<typeof RecipesService> = {
  openSession: { path },
  keepAlive: { session },
  closeSession: { session },
  lock: { path, session },
  unlock: { path, session },
  campaign: { path, session },
  resign: { path, session },
  leader: { path },
  add: { path, amount: 1 },
  getCounter: { path },
};

/** At a port that this test holds and leaves closed. */
const ofAdmin = adminSamples(path, "local", `127.0.0.1:${await claimPorts("servers")}`);

/** Resolves with the name of the call's error, or "" for a success. */
function call(
  client: grpc.Client,
  method: Method<object, object>,
  sample: object,
): Promise<string> {
  const { request, response } = method;
  const deadline = Date.now() + 3_000;
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      method.path,
      (message: object) => request.encode(message),
      (bytes) => response.decode(bytes),
      sample,
      { deadline },
      (error) => {
        const [details] = error?.metadata.get(STATUS_DETAILS_KEY) ?? [];
        const own = Buffer.isBuffer(details) ? decodeStatusDetails(details) : undefined;
        resolve(own?.code ?? (error === null ? "" : grpc.status[error.code]));
      },
    );
  });
}

/** This cluster cannot serve them: it has no sites, no backend and no keys. */
const unserved = new Set([
  "standForElection",
  "forcePromote",
  "changeAuthority",
  "retireKey",
  "issueToken",
]);
/** Homes need a strict zone, and so a global tier. */
for (const name of ["listHomes", "getHome", "createHome", "moveHome"]) unserved.add(name);

const rows = [
  [AdminService, methodRules.AdminService, ofAdmin] as const,
  [RecipesService, methodRules.RecipesService, ofRecipes] as const,
].flatMap(([service, rules, samples]) => {
  return Object.entries<CallRule>(rules).map(([name, { proof }]) => {
    const method = service[name as keyof typeof service] as Method<object, object>;
    return { name, proof, method, sample: samples[name as keyof typeof samples] as object };
  });
});

const withoutProof = /^(DEADLINE(_EXCEEDED)?|CHANGE_EARLY|NOT_LEADER|REGION_UNAVAILABLE|UNKNOWN)$/;

test("a node without a quorum answers the methods that need no proof, and no others", async () => {
  await using scratch = new Scratch("method-rules");
  await using cluster = await Cluster.start(scratch, 3);
  const [own = expect.unreachable(), ...others] = cluster.nodes;
  await Promise.all(others.map((node) => node.stop("SIGKILL")));
  await until("the node does not lead", 30_000, async () => {
    return (await own.status()).state !== "leader";
  });
  const client = new grpc.Client(own.address, grpc.credentials.createInsecure());
  const asked = rows.filter(({ name }) => !unserved.has(name));
  const codes = await Promise.all(asked.map(({ method, sample }) => call(client, method, sample)));
  client.close();
  for (const [at, { name, proof }] of asked.entries()) {
    expect.soft(codes[at], name).toMatch(proof === "none" ? /^$/ : withoutProof);
  }
});
