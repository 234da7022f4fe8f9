#!/bin/sh
# Generates the codecs beside this file from proto/. Needs protoc (Debian: protobuf-compiler); the output is committed.
set -eu
cd "$(dirname "$0")"
generate() {
  protoc --plugin=protoc-gen-ts_proto=../../../../node_modules/.bin/protoc-gen-ts_proto -I proto --ts_proto_out=. \
    --ts_proto_opt=forceLong=bigint,importSuffix=.ts,enumsAsLiterals=true,oneof=unions-value,outputServices=none \
    --ts_proto_opt=snakeToCamel=keys,protoJsonFormat=false,unrecognizedEnum=false,useOptionals=none,useExactTypes=false "$@"
}
generate --ts_proto_opt=outputJsonMethods=true proto/rpc.proto proto/lock.proto proto/election.proto
# The JSON gateway does not serve gRPC's health checks.
generate --ts_proto_opt=outputJsonMethods=false proto/health.proto
# ts-proto stops at 100 messages within each other and has no option for it. Each of etcd's 128 nested transactions takes two.
sed -i.old 's/previousRecursionDepth >= 100/previousRecursionDepth >= 300/' rpc.ts kv.ts
sed -i.old -e 's/globalThis.Error("protobuf decode recursion/NestingError("protobuf decode recursion/' -e '/^import { BinaryReader/a\
import { NestingError } from "../../basics/nesting-error.ts";' rpc.ts kv.ts
# Each decoded message would allocate an empty array for every field of bytes.
sed -i.old -e 's/new Uint8Array(0)/NO_BYTES/g' -e '/^export const protobufPackage/a\
const NO_BYTES = new Uint8Array(0);' rpc.ts kv.ts
rm rpc.ts.old kv.ts.old
