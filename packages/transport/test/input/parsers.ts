/** What tests of whole ports and files need of the parsers, as `@meridian/transport/parsers`. */
export { frameOf, MessageStream } from "../../src/grpc/message-stream.ts";
export { reflectionPaths } from "../../src/grpc/reflection.ts";
export { decodeBounded } from "../../src/streams/framed-stream.ts";
