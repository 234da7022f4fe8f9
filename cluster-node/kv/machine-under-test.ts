/** Builds requests for the machine's tests, and executes them without a log. */
import * as pb from '../shared/contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from './command.ts';
import type { KvOperationResult } from './execute.ts';
import type { KeyValueMachine } from './machine.ts';

export const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');
export const span = (key: string, rangeEnd = '') => ({ key: bytes(key), rangeEnd: bytes(rangeEnd) });
export const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));
export const txnOf = (parts: Partial<pb.TxnRequest>): pb.TxnRequest => ({
  compare: [],
  success: [],
  failure: [],
  ...parts,
});

export const op = {
  put: (key: string, more: Partial<pb.PutRequest> = {}): pb.RequestOp => ({
    request: { $case: 'requestPut', value: pb.PutRequest.create({ key: bytes(key), ...more }) },
  }),
  range: (request: Partial<pb.RangeRequest>): pb.RequestOp => ({
    request: { $case: 'requestRange', value: pb.RangeRequest.create(request) },
  }),
  delete: (request: Partial<pb.DeleteRangeRequest>): pb.RequestOp => ({
    request: { $case: 'requestDeleteRange', value: pb.DeleteRangeRequest.create(request) },
  }),
  txn: (parts: Partial<pb.TxnRequest>): pb.RequestOp => ({ request: { $case: 'requestTxn', value: txnOf(parts) } }),
};

/** A transaction with any number of operations. */
export const batch = (success: pb.RequestOp[]): KvOperation => ({
  kind: 'txn',
  request: txnOf({ success }),
  isLarge: true,
});

/** The machine's next slot and its value. */
export function entryOf(machine: KeyValueMachine, operation: KvOperation): [number, Uint8Array] {
  const slot = machine.appliedUpTo + 1;
  return [slot, encodeCommand({ request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot }, operation)];
}

export function run(machine: KeyValueMachine, operation: KvOperation): KvOperationResult | undefined {
  return machine.apply(...entryOf(machine, operation))?.result;
}
