import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import grpc from "@grpc/grpc-js";
import { loadFileDescriptorSetFromBuffer, loadSync } from "@grpc/proto-loader";
import {
  HealthCheckResponse,
  HealthListResponse,
  HealthService,
  ServingStatus,
} from "@meridian/wire";
import protobuf from "protobufjs";
import { afterEach, describe, expect, test } from "vitest";
import { serve, type Server } from "../src/index.ts";
import { echo } from "./networks.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const asIs = (bytes: Buffer): Buffer => bytes;

async function start(): Promise<{ server: Server; client: grpc.Client }> {
  const limits = { graceMs: 20 };
  const server = await serve({ listen: "127.0.0.1:0", coordination: echo, limits });
  const client = new grpc.Client(server.address, grpc.credentials.createInsecure());
  closing.push(
    () => server.close(),
    () => client.close(),
  );
  return { server, client };
}

describe("the health service", () => {
  test("reports whether the node serves, for each of its services", async () => {
    const { server, client } = await start();
    const check = async (service: string): Promise<number> =>
      new Promise((resolve) => {
        const request = Buffer.concat([Buffer.from([10, service.length]), Buffer.from(service)]);
        const done = (error: grpc.ServiceError | null, answer?: Buffer): void =>
          resolve(error?.code ?? -HealthCheckResponse.decode(answer ?? request).status);
        client.makeUnaryRequest(HealthService.check.path, asIs, asIs, request, done);
      });
    expect(await check("")).toBe(-ServingStatus.NOT_SERVING);
    server.setServing(true);
    expect(await check("")).toBe(-ServingStatus.SERVING);
    expect(await check("meridian.v1.Coordination")).toBe(-ServingStatus.SERVING);
    expect(await check("meridian.v1.Peer")).toBe(grpc.status.NOT_FOUND);
  });

  test("lists the status of all services", async () => {
    const { server, client } = await start();
    server.setServing(true);
    const { promise, resolve } = Promise.withResolvers<Buffer | undefined>();
    const path = "/grpc.health.v1.Health/List";
    client.makeUnaryRequest(path, asIs, asIs, Buffer.alloc(0), (_, answer) => resolve(answer));
    const { statuses } = HealthListResponse.decode((await promise) ?? Buffer.alloc(0));
    const value = { status: ServingStatus.SERVING };
    expect(statuses).toContainEqual({ key: "", value });
    expect(statuses).toContainEqual({ key: "meridian.v1.Coordination", value });
  });

  test("reports every change to watchers", async () => {
    const { server, client } = await start();
    const { path } = HealthService.watch;
    const call = client.makeServerStreamRequest<Buffer, Buffer>(path, asIs, asIs, Buffer.alloc(0));
    call.on("error", () => undefined);
    const seen = call[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>;
    const next = async (): Promise<number> =>
      HealthCheckResponse.decode((await seen.next()).value ?? Buffer.alloc(0)).status;
    expect(await next()).toBe(ServingStatus.NOT_SERVING);
    server.setServing(true);
    expect(await next()).toBe(ServingStatus.SERVING);
    server.setServing(false);
    expect(await next()).toBe(ServingStatus.NOT_SERVING);
    call.cancel();
  });
});

describe("server reflection", () => {
  test.each(["v1", "v1alpha"])("%s lists and describes the node's services", async (version) => {
    const { client } = await start();
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    const call = client.makeBidiStreamRequest<Buffer, Buffer>(path, asIs, asIs);
    const answers = call[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>;
    const ask = async (field: number, text: string): Promise<string> => {
      call.write(Buffer.concat([Buffer.from([field * 8 + 2, text.length]), Buffer.from(text)]));
      return (await answers.next()).value?.toString("latin1") ?? "";
    };
    const services = await ask(7, "*");
    expect(services).toContain("meridian.v1.Coordination");
    expect(services).toContain("grpc.health.v1.Health");
    expect(services).not.toContain("meridian.v1.Peer");
    const file = await ask(4, "meridian.v1.Coordination");
    for (const name of ["Session", "ClientFrame", "acknowledged"]) expect(file).toContain(name);
    call.end();
  });

  test.each([
    ["meridian.v1.Admin.PutZone", "meridian.v1.Admin"],
    ["grpc.health.v1.Health", "grpc.health.v1.Health"],
    ["google.rpc.ErrorInfo", "google.rpc.ErrorInfo"],
    ["google.rpc.RetryInfo", "google.protobuf.Duration"],
  ])("describes %s with all that a tool needs to load it", async (symbol, needed) => {
    const answer = await reflect({ fileContainingSymbol: symbol });
    expect(answer).toMatchObject({ originalRequest: { fileContainingSymbol: symbol } });
    const set = new protobuf.Writer();
    for (const file of answer.fileDescriptorResponse?.fileDescriptorProto ?? [])
      set.uint32(10).bytes(file);
    const definition = loadFileDescriptorSetFromBuffer(Buffer.from(set.finish()));
    expect(Object.keys(definition)).toContain(needed);
  });

  test("finds a file by its name, and says what it does not have", async () => {
    const file = await reflect({ fileByFilename: "meridian/v1/common.proto" });
    expect(file.fileDescriptorResponse?.fileDescriptorProto).toHaveLength(1);
    const unknown = [
      { fileByFilename: "other.proto" },
      { fileContainingSymbol: "meridian.v1.Administration" },
      { allExtensionNumbersOfType: "meridian.v1.Stat" },
      { fileContainingExtension: { containingType: "meridian.v1.Stat", extensionNumber: 1 } },
    ];
    for (const request of unknown)
      expect(await reflect(request)).toMatchObject({ errorResponse: { errorCode: 5 } });
  });
});

interface Reflected {
  readonly fileDescriptorResponse?: { readonly fileDescriptorProto: readonly Buffer[] };
}

/** Asks a new server, by gRPC's own definition of reflection. */
async function reflect(request: object): Promise<Reflected> {
  const library = createRequire(import.meta.url).resolve("@grpc/reflection/package.json");
  const proto = join(dirname(library), "build/proto/grpc/reflection/v1/reflection.proto");
  const service = loadSync(proto)["grpc.reflection.v1.ServerReflection"] as grpc.ServiceDefinition;
  const method = service["ServerReflectionInfo"] as grpc.MethodDefinition<object, Reflected>;
  const { client } = await start();
  const { path, requestSerialize, responseDeserialize } = method;
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  return ((await call.end(request).toArray()) as Reflected[])[0] ?? {};
}
