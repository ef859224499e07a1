import { EtcdError, fromJson, JsonValues, StatusCode } from "@meridian/doors/parsers";
import { chunksOf, jsonWords, refused, type Target } from "../target.ts";
import { etcdRequests, forward, methodOf } from "./etcd-requests.ts";

/** The bodies of etcd's JSON gateway. An input is a byte for the method, and the body. */
export function json(): Target {
  const samples = etcdRequests.map(([method, request], at) => {
    const line = `${JSON.stringify(request)}\n`;
    return Buffer.from(String.fromCharCode(at) + line.repeat(method.isRequestStream ? 3 : 1));
  });
  const words = [...jsonWords, Buffer.from('{"success":[{"request_txn":')];
  return { samples, words, bytesMax: 4 * 2 ** 20, parse };
}

function parse(input: Buffer): boolean {
  const method = methodOf(input);
  try {
    const texts = method.isRequestStream ? textsIn(input.subarray(1)) : [input.toString("utf8", 1)];
    for (const text of texts) forward(method, fromJson(method.request, text));
    return true;
  } catch (error) {
    return refused(error, error instanceof EtcdError && error.code !== StatusCode.INTERNAL);
  }
}

/** A door takes each request of a stream in a turn of its own, so the first few stand for all. */
function textsIn(body: Buffer): readonly string[] {
  const values = new JsonValues();
  const found = chunksOf(body).flatMap((chunk) => values.add(chunk.toString()).slice(0, 5));
  return [...found, ...values.end()];
}
