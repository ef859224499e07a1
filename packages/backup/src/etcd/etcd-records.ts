import protobuf from "protobufjs";
import { SnapshotDamage } from "./bolt-reader.ts";

/** A 64-bit integer. Its text is exact. */
type Int64 = { toString(): string };

/** The values in the buckets of etcd's database, from 3.4 to 3.7. */
export interface EtcdRecords {
  readonly KeyValue: Readonly<
    Record<"key" | "value", Uint8Array> &
      Record<"created" | "modified" | "version" | "lease", Int64>
  >;
  readonly Lease: { readonly id: Int64; readonly ttl: Int64 };
  readonly User: {
    readonly password: string;
    readonly roles: readonly string[];
    readonly options: { readonly noPassword: boolean } | null;
  };
  readonly Role: {
    readonly grants: readonly {
      readonly type: number;
      readonly key: Uint8Array;
      readonly end: Uint8Array;
    }[];
  };
}

const schema = `syntax = "proto3";
  message KeyValue {
    bytes key = 1; int64 created = 2; int64 modified = 3; int64 version = 4;
    bytes value = 5; int64 lease = 6;
  }
  message Lease { int64 id = 1; int64 ttl = 2; }
  message User { string password = 2; repeated string roles = 3; Options options = 4; }
  message Options { bool no_password = 1; }
  message Role { repeated Grant grants = 2; }
  message Grant { uint32 type = 1; bytes key = 2; bytes end = 3; }`;

/** Returns the decoder of one kind of record. It may throw a `SnapshotDamage`. */
export function decoderOf<Name extends keyof EtcdRecords>(
  name: Name,
): (bytes: Uint8Array) => EtcdRecords[Name] {
  const type = protobuf.parse(schema).root.lookupType(name);
  return (bytes) => {
    try {
      return type.decode(bytes) as unknown as EtcdRecords[Name];
    } catch (cause) {
      throw new SnapshotDamage(`a record of the type ${name} is damaged`, { cause });
    }
  };
}
