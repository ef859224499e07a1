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

/** Answers a question for a caller's address, which may come from EDNS Client Subnet. */
export type AnswerCaller = (
  question: Pick<Question, "name" | "type">,
  address: string,
) => { readonly reply: DnsReply; readonly prefix: number };

/** A DNS response, with a truncated form for when it does not fit in a datagram. */
export interface ReplyMessage {
  readonly packet: Packet;
  /** The truncated response, which makes the client retry over TCP. */
  readonly shortened: Packet;
  readonly datagramBytesMax: number;
}

/** UDP payload limits: the default without EDNS, and the largest that avoids fragmentation. */
const [bytesMin, bytesMax] = [512, 1_232];
const codes = { NOERROR: 0, SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5 } as const;
/** Option code of EDNS Client Subnet. */
const subnetCode = 8;

/** Answers a message that came from an address. */
export function replyTo(query: Packet, from: string, answer: AnswerCaller): ReplyMessage {
  const { questions = [], additionals = [] } = query;
  const extension = additionals.find((record): record is OptAnswer => record.type === "OPT");
  const subnet = extension?.options.find((option) => option.code === subnetCode);
  const [question] = questions;
  const isAnswered = question !== undefined && questions.length === 1;
  const { reply, prefix } = isAnswered ? answer(question, subnet?.ip ?? from) : unsupported;
  const echo = extension === undefined ? [] : [echoOf(subnet, prefix)];
  const code = isAnswered ? codes[reply.code] : codes.NOTIMP;
  const packet: Packet = {
    type: "response",
    id: query.id,
    flags: AUTHORITATIVE_ANSWER | ((query.flags ?? 0) & RECURSION_DESIRED) | code,
    questions,
    answers: [...reply.answers],
    authorities: [...reply.authorities],
    additionals: [...reply.additionals, ...echo],
  };
  const flags = (packet.flags ?? 0) | TRUNCATED_RESPONSE;
  return {
    packet,
    shortened: { ...packet, flags, answers: [], authorities: [], additionals: echo },
    datagramBytesMax: Math.min(bytesMax, Math.max(bytesMin, extension?.udpPayloadSize ?? 0)),
  };
}

const unsupported = {
  reply: { code: "REFUSED", answers: [], authorities: [], additionals: [] },
  prefix: 0,
} satisfies ReturnType<AnswerCaller>;

/** Builds the OPT record. Its scope prefix sets which clients may share the cached answer. */
function echoOf(subnet: OptAnswer["options"][number] | undefined, prefix: number): Answer {
  // Clear `data`, or the encoder would use the received bytes instead of the fields.
  const scoped = subnet && { ...subnet, data: undefined, scopePrefixLength: prefix };
  return {
    type: "OPT",
    name: ".",
    udpPayloadSize: bytesMax,
    extendedRcode: 0,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
    options: scoped === undefined ? [] : [scoped],
  };
}
