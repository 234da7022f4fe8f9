/** The read with which a standby finds out which cluster answers, and at which revision. */
import { RangeRequest } from '../etcd/rpc.ts';

export const REVISION_REQUEST = RangeRequest.encode(
  RangeRequest.create({ key: Uint8Array.of(0), countOnly: true }),
).finish();
