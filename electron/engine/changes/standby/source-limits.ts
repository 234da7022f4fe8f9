/**
 * Finds out how large a request etcd admits, which no call reports. Its data shows only a part: no comparisons, no reads,
 * and not next week's values. So this sends oversized requests that change nothing, and sees which ones etcd refuses.
 */
import {
  DEFAULT_MAX_REQUEST_BYTES,
  DEFAULT_MAX_TXN_OPS,
  MAX_REQUEST_BYTES,
  MAX_TXN_OPS,
} from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { settingTexts } from '../../../contract/model/settings.ts';
import { type EtcdChannel, EtcdClient } from '../../hosts/etcd/client.ts';

/** The values that a standby may get for each setting. */
const REQUEST_BYTES = [DEFAULT_MAX_REQUEST_BYTES, 4 * 2 ** 20, MAX_REQUEST_BYTES];
const TXN_OPS = [DEFAULT_MAX_TXN_OPS, 1024, 8192, MAX_TXN_OPS];
/** etcd accepts any message that exceeds its limit by no more than this. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;

/** Infinity: it is above the highest value of the setting. */
export interface RequestLimits {
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
}

/** The channel must not be patient: etcd closes a connection that pings as often as a paced upload does. */
export async function probeRequestLimits(channel: EtcdChannel): Promise<RequestLimits> {
  // A request for the status has no fields, so etcd skips the bytes and does not log them.
  const sendBytes = (count: number) => {
    const padding = pb.PutRequest.create({ value: new Uint8Array(count + GRPC_OVERHEAD_BYTES) });
    return channel.unary('/etcdserverpb.Maintenance/Status', pb.PutRequest.encode(padding).finish());
  };
  // Without comparisons, the failure branch is checked but not executed.
  const sendOps = (count: number) => {
    const value = pb.RangeRequest.create({ key: Uint8Array.of(0), serializable: true });
    const failure = Array.from({ length: count }, (): pb.RequestOp => ({ request: { $case: 'requestRange', value } }));
    return new EtcdClient(channel).txn({ compare: [], success: [], failure });
  };
  return { maxTxnOps: await firstLimit(TXN_OPS, sendOps), maxRequestBytes: await firstLimit(REQUEST_BYTES, sendBytes) };
}

/** Any failure counts as a refusal. If that yields too low a limit, the promotion raises it to what the data shows. */
async function firstLimit(limits: readonly number[], send: (amount: number) => Promise<unknown>): Promise<number> {
  for (const limit of limits) if ((await send(limit + 1).catch(() => null)) === null) return limit;
  return Infinity;
}

/** Only the limits that must rise to admit such requests, each at its next step. */
export function raisedLimits(
  needed: RequestLimits,
  present: { readonly [Name in keyof RequestLimits]?: number | undefined },
): Partial<RequestLimits> {
  const { maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES, maxTxnOps = DEFAULT_MAX_TXN_OPS } = present;
  const bytes = REQUEST_BYTES.find((step) => step >= needed.maxRequestBytes) ?? MAX_REQUEST_BYTES;
  const ops = TXN_OPS.find((step) => step >= needed.maxTxnOps) ?? MAX_TXN_OPS;
  return {
    ...(Math.min(bytes, needed.maxRequestBytes) > maxRequestBytes && { maxRequestBytes: bytes }),
    ...(Math.min(ops, needed.maxTxnOps) > maxTxnOps && { maxTxnOps: ops }),
  };
}

/** Such as "max-request-bytes to 4MiB". */
export function describeLimits(limits: Partial<RequestLimits>): string {
  const names = Object.keys(limits) as (keyof RequestLimits)[];
  return formatList(
    names.map((name) => `${settingTexts[name].flag.replace(/^--| .*/g, '')} to ${settingTexts[name].show(limits)}`),
  );
}
