export { diagnose, isMeridianError } from "./diagnosis.ts";
export { plainText, plainValue } from "./documents/plain.ts";
export { ConfigError, type Remark } from "./documents/problem.ts";
export { readText } from "./documents/text.ts";
export { parseYaml } from "./documents/yaml-source.ts";
export { yaml } from "./documents/yaml.ts";
export { hasCode, InputError, OperatorError } from "./errors.ts";
export { replaceFile, syncDirectory } from "./files/durable-file.ts";
export { faultOfPath } from "./files/file-path.ts";
export { makeDirectory } from "./files/new-directory.ts";
export { certificatesIn, readPem, readPrivateKey } from "./files/pem.ts";
export { readInput, readStdin, stdinMark, textOf } from "./files/read-input.ts";
export { readWholeFile } from "./files/whole-file.ts";
export {
  type Address,
  addressForm,
  defaultAddress,
  meantAddress,
  parseAddress,
  withoutScheme,
  wrongAddress,
} from "./network/address.ts";
export { describeHolder, type PortHolder, portHolder, portHolders } from "./network/port-holder.ts";
export { anyListens, listens, type Open, probe } from "./network/probe.ts";
export { decodeBase64 } from "./text/base64.ts";
export { isBlank } from "./text/blank.ts";
export { capForms, capOf, type CapUnit } from "./text/cap.ts";
export { counted } from "./text/counted.ts";
export { durationForm, durationText, limitText, millisecondsOf } from "./text/duration.ts";
export { decodeText, EncodingError } from "./text/encoding.ts";
export { integerOf } from "./text/integer.ts";
export { parseJson } from "./text/json.ts";
export { listOf } from "./text/list.ts";
export { nearest } from "./text/nearest.ts";
export { dotted, type Placeholder, placeholdersIn } from "./text/placeholders.ts";
export { bytesOf, sizeForm } from "./text/size.ts";
export { readTime } from "./time/time.ts";
export {
  type CompactionMode,
  compactionModes,
  type Retention,
  retentionForms,
  retentionOf,
  retentionText,
} from "./text/retention.ts";
export { escapeJson, line, visible, visibleLines } from "./text/visible.ts";
