import { createProgram } from "@meridian/cli/dist/program.js";
import { methodRefusal } from "@meridian/transport";
import protobuf from "protobufjs";

import { counterpartSections } from "./command-methods.ts";
import { blocks, code, entry, link, prose, type Sections } from "./markdown.ts";
import { adminProtos } from "./repository.ts";

type Definition = protobuf.Type | protobuf.Enum;

/** The sections of admin-api.md, from the service `Admin` and the messages that it uses. */
export function adminSections(): Sections {
  const { methodsArray: methods } = adminProtos().lookupService("Admin");
  const used = new Set<Definition>();
  for (const { resolvedRequestType, resolvedResponseType } of methods) {
    for (const type of [resolvedRequestType, resolvedResponseType]) collect(type, used);
  }
  const sorted = [...used].toSorted((left, right) => (left.name < right.name ? -1 : 1));
  const messages = blocks(...sorted.map(section));
  const ofCommands = counterpartSections(createProgram("text"));
  return { methods: methods.map(method).join("\n"), messages, ...ofCommands };
}

function collect(type: Definition | null, used: Set<Definition>): void {
  if (type === null || used.has(type)) return;
  used.add(type);
  if (type instanceof protobuf.Enum) return;
  for (const { resolvedType } of type.fieldsArray) collect(resolvedType, used);
}

function method({
  name,
  requestType,
  responseType,
  responseStream,
  comment,
}: protobuf.Method): string {
  const client = { platform: "any", region: "any", role: "client", name: "any" } as const;
  const refusal = methodRefusal(`/meridian.v1.Admin/${name}`, client, { own: client, proved: [] });
  const facts = [
    `${link(requestType, "request")}, ${link(responseType, "response")}`,
    responseStream === true ? "stream" : "",
    refusal === undefined ? "" : "admin only",
  ];
  return entry(code(name), facts, prose(comment ?? ""));
}

function section(type: Definition): string {
  const items =
    type instanceof protobuf.Enum
      ? Object.keys(type.values).map((name) => {
          return entry(code(name), [], prose(type.comments[name] ?? ""));
        })
      : type.fieldsArray.map((field) => {
          return entry(code(field.name), [typeText(field)], prose(field.comment ?? ""));
        });
  return blocks(`### ${type.name}`, prose(type.comment ?? ""), items.join("\n") || "No fields.");
}

function typeText(field: protobuf.Field): string {
  const name = field.resolvedType === null ? field.type : link(field.type, field.type);
  if (field instanceof protobuf.MapField) return `map of ${field.keyType} to ${name}`;
  return field.repeated ? `repeated ${name}` : name;
}
