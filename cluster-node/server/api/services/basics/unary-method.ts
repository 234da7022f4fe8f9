/** Declares a call with one response: a codec on each side and a function between them. */
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import { etcdErrors } from '../../../../kv/errors.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import { NestingError } from '../../../../shared/basics/nesting-error.ts';
import type { GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import { MalformedRequestError, throwEtcdError } from '../../transport/grpc/errors.ts';

interface Encoder<T> {
  encode(message: T, writer: BinaryWriter): BinaryWriter;
}
export interface Decoder<T> {
  decode(bytes: Uint8Array): T;
}

export interface Codecs<Request, Response> {
  readonly request: Decoder<Request>;
  readonly response: Encoder<Response>;
}

/** Entries for the method table. `service` is a full name, such as "etcdserverpb.KV". */
export function methodsOf<Method>(service: string, methods: Record<string, Method>): [string, Method][] {
  return Object.entries(methods).map(([name, method]) => [`/${service}/${name}`, method]);
}

export function unaryMethod<Request, Response>(
  codecs: Codecs<Request, Response>,
  answer: (request: Request, call: GrpcCall & { readonly requestBytes: number }) => Response | Promise<Response>,
): UnaryMethod {
  const encode = (response: Response) => encodeProtobufMessage(codecs.response, response);
  return (bytes, call) => {
    const request = decodeRequest(codecs.request, bytes);
    const response = answer(request, withRequestBytes(call, bytes.length));
    return response instanceof Promise ? response.then(encode) : encode(response);
  };
}

/** Lists the fields instead of spreading them, because V8 is slow to add a field to a spread object. */
export function withRequestBytes({ timeoutMs, keepAnswer, caller, counted }: GrpcCall, requestBytes: number) {
  return { timeoutMs, keepAnswer, caller, counted, requestBytes };
}

export function decodeRequest<Request>(codec: Decoder<Request>, bytes: Uint8Array): Request {
  try {
    return codec.decode(bytes);
  } catch (cause) {
    if (cause instanceof NestingError) throwEtcdError(etcdErrors.txnTooDeep);
    throw new MalformedRequestError('grpc: error unmarshalling request', { cause });
  }
}

/** Synod's own methods carry JSON. */
export function decodeJsonRequest<Request>(schema: { parse(json: unknown): Request }, bytes: Uint8Array): Request {
  return decodeRequest({ decode: () => schema.parse(JSON.parse(Buffer.from(bytes).toString())) }, bytes);
}
