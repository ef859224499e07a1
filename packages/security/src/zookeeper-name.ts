import "reflect-metadata";
import { AsnConvert } from "@peculiar/asn1-schema";
import { type AttributeTypeAndValue, Name } from "@peculiar/asn1-x509";
import { X509Certificate } from "@peculiar/x509";

/** The attributes that RFC 2253 names. Any other is written as its OID and its DER in hex. */
const keywords: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "STREET",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "0.9.2342.19200300.100.1.1": "UID",
  "0.9.2342.19200300.100.1.25": "DC",
};

/**
 * The name that ZooKeeper gives a certificate in DER: its subject by RFC 2253, as Java writes it.
 * Undefined if the parser refuses the certificate, as it does some that OpenSSL accepts.
 */
export function zookeeperNameOf(certificate: Buffer): string | undefined {
  let subject: Name;
  try {
    const { subjectName } = new X509Certificate(new Uint8Array(certificate));
    // Only the parsed name tells which kind of string each value is.
    subject = AsnConvert.parse(subjectName.toArrayBuffer(), Name);
  } catch {
    return undefined;
  }
  const parts = Array.from(subject, (part) => Array.from(part, textOf).join("+"));
  return parts.toReversed().join(",");
}

function textOf({ type, value }: AttributeTypeAndValue): string {
  const keyword = keywords[type];
  if (keyword !== undefined && (value.anyValue ?? value.universalString) === undefined)
    return `${keyword}=${escaped(value.toString())}`;
  return `${keyword ?? type}=#${Buffer.from(AsnConvert.serialize(value)).toString("hex")}`;
}

/** Java leaves most control characters bare, so that "web\nx" could pass for "web". */
function escaped(text: string): string {
  return text
    .replaceAll(/[,=+<>#;"\\]/g, String.raw`\$&`)
    .replaceAll(/^ +| +$/g, (spaces) => String.raw`\ `.repeat(spaces.length))
    .replaceAll(/[^ -\u{10FFFF}]/gu, (control) => {
      return `\\${Buffer.from(control).toString("hex").toUpperCase()}`;
    });
}
