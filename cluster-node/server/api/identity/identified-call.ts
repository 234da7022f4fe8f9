/** The transport's types as all later stages see them: each call has a known caller, and is counted under its name. */
import type { MeteredCall } from '../../../monitoring/metrics/clients/counted-call.ts';
import type {
  GrpcCallOf,
  UnaryMethodOf,
  StreamingMethodOf,
  BidiStreamOf,
  BidiMethodOf,
  GrpcMethodsOf,
} from '../transport/grpc/methods.ts';
import type { ApiCaller } from './caller.ts';

export interface IdentifiedCall {
  readonly caller: ApiCaller;
  readonly counted: MeteredCall;
}

export type GrpcCall = GrpcCallOf<IdentifiedCall>;
export type UnaryMethod = UnaryMethodOf<IdentifiedCall>;
export type StreamingMethod = StreamingMethodOf<IdentifiedCall>;
export type BidiStream = BidiStreamOf<IdentifiedCall>;
export type BidiMethod = BidiMethodOf<IdentifiedCall>;
export type GrpcMethods = GrpcMethodsOf<IdentifiedCall>;
