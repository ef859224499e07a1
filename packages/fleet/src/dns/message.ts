import {
  AUTHORITATIVE_ANSWER,
  RECURSION_DESIRED,
  TRUNCATED_RESPONSE,
  type Answer,
  type OptAnswer,
  type Packet,
  type Question,
} from "dns-packet";

import type { DnsReply } from "./answer.ts";

/** Answers a question on behalf of a caller, whose address may come from EDNS Client Subnet. */
export type AnswerCaller = (
  question: Pick<Question, "name" | "type">,
  address: string,
) => { readonly reply: DnsReply; readonly scopeBits: number };

/** A DNS response, with a truncated form for when it does not fit in a datagram. */
export interface ReplyMessage {
  readonly packet: Packet;
  /** The truncated response, which makes the client retry over TCP. */
  readonly shortened: Packet;
  readonly datagramBytesMax: number;
}

/** The UDP payload limit without EDNS. */
const bytesMin = 512;
/** The largest UDP payload that avoids fragmentation. */
const bytesMax = 1_232;
/** Response codes. The header holds the low four bits, and the OPT record the rest. */
const codes = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  BADVERS: 16,
} as const;
/** Mask of the opcode in the header's flags. The opcode of a query is 0. */
const opcodeMask = 0x78_00;
/** Option code of EDNS Client Subnet. */
const subnetCode = 8;

type Code = keyof typeof codes;
type Subnet = Extract<OptAnswer["options"][number], { code: typeof subnetCode }>;

/** A reply or an error for the whole message, and the client subnet to echo. */
interface Outcome extends Omit<DnsReply, "code"> {
  readonly code: Code;
  readonly subnet?: Subnet | undefined;
}

/** Builds the reply to a message from the address `from`. */
export function replyTo(query: Packet, from: string, answer: AnswerCaller): ReplyMessage {
  const extension = query.additionals?.find((record) => record.type === "OPT");
  const outcome = outcomeOf(query, extension, from, answer);
  const { code } = outcome;
  const echo = extension === undefined ? [] : [echoOf(outcome)];
  const authority = code === "NOERROR" || code === "NXDOMAIN" ? AUTHORITATIVE_ANSWER : 0;
  const copied = (query.flags ?? 0) & (opcodeMask | RECURSION_DESIRED);
  const packet: Packet = {
    type: "response",
    id: query.id,
    flags: authority | copied | (codes[code] & 0xf),
    questions: query.questions ?? [],
    answers: [...outcome.answers],
    authorities: [...outcome.authorities],
    additionals: [...outcome.additionals, ...echo],
  };
  const flags = (packet.flags ?? 0) | TRUNCATED_RESPONSE;
  return {
    packet,
    shortened: { ...packet, flags, answers: [], authorities: [], additionals: echo },
    datagramBytesMax: Math.min(bytesMax, Math.max(bytesMin, extension?.udpPayloadSize ?? 0)),
  };
}

function outcomeOf(
  { flags = 0, questions = [] }: Packet,
  extension: OptAnswer | undefined,
  from: string,
  answer: AnswerCaller,
): Outcome {
  if (extension !== undefined && extension.ednsVersion !== 0) return refusal("BADVERS");
  const [question, ...others] = questions;
  const isQuery = (flags & opcodeMask) === 0;
  if (!isQuery || question === undefined || others.length > 0) return refusal("NOTIMP");
  const subnet = extension?.options.find((option) => option.code === subnetCode);
  if (subnet !== undefined && !isWellFormed(subnet)) return refusal("FORMERR");
  if (!["IN", "ANY"].includes(question.class ?? "IN")) return refusal("REFUSED");
  return answerFor(question, subnet, from, answer);
}

/** Answers for the client subnet, if there is one, or else for the sender. */
function answerFor(
  question: Question,
  subnet: Subnet | undefined,
  from: string,
  answer: AnswerCaller,
): Outcome {
  if (subnet === undefined) return answer(question, from).reply;
  // A prefix length of 0 means that the resolver is withholding its client's address.
  const caller = subnet.sourcePrefixLength === 0 ? undefined : subnet.ip;
  const { reply, scopeBits } = answer(question, caller ?? from);
  const isForAll = reply.code !== "NOERROR" || question.type === "NS" || question.type === "SOA";
  return { ...reply, subnet: withScope(subnet, caller === undefined || isForAll ? 0 : scopeBits) };
}

/** Sets the scope on a copy of the received subnet, because resolvers drop mismatched responses. */
function withScope(subnet: Subnet, scopeBits: number): Subnet {
  const scopeOffset = 3;
  const data = Buffer.from(subnet.data ?? []);
  data.writeUInt8(scopeBits, scopeOffset);
  return { ...subnet, data };
}

function refusal(code: Code): Outcome {
  return { code, answers: [], authorities: [], additionals: [] };
}

/** Whether a client subnet has a known family, and exactly the bits of its prefix (RFC 7871). */
function isWellFormed({ family = 0, sourcePrefixLength: bits = 0, data }: Subnet): boolean {
  const headerBytes = 4;
  // Family 0 is accepted if the address is empty.
  const bitsMax = [0, 32, 128][family];
  if (bitsMax === undefined || bits > bitsMax) return false;
  if (data?.length !== headerBytes + Math.ceil(bits / 8)) return false;
  return bits % 8 === 0 || ((data.at(-1) ?? 0) & (0xff >> (bits % 8))) === 0;
}

/** Builds the OPT record. The subnet's scope sets which clients may share the cached answer. */
function echoOf({ code, subnet }: Outcome): Answer {
  return {
    type: "OPT",
    name: ".",
    udpPayloadSize: bytesMax,
    extendedRcode: codes[code] >> 4,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
    options: subnet === undefined ? [] : [subnet],
  };
}
