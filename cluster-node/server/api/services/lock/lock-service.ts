/**
 * v3lockpb.Lock and v3electionpb.Election: locks and elections as services, for client libraries that do not implement
 * them on the client.
 */
import { grpcCode } from '../../../../kv/errors.ts';
import type { UsedKeys } from '../../../../monitoring/metrics/clients/used-folders.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import * as election from '../../../../shared/contract/etcd/election.ts';
import type { KeyValue } from '../../../../shared/contract/etcd/kv.ts';
import * as lock from '../../../../shared/contract/etcd/lock.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { LockWaitTracker } from '../../accounting/lock-waits.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { BidiMethod, BidiStream, IdentifiedCall } from '../../identity/identified-call.ts';
import type { FairSharing } from '../../limits/fair-sharing.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';
import type { BidiHandler } from '../../transport/grpc/methods.ts';
import { singleRequestHandler, blockingMethodsWith } from '../basics/blocking-method.ts';
import { EtcdResponseHeaders } from '../basics/etcd-ids.ts';
import { methodsOf } from '../basics/unary-method.ts';
import { LockQueue, rangeBelow } from './lock-queue.ts';

const LEADER_MISSING = { code: grpcCode.unknown, message: '"leader" field must be provided' };

type QueueOf = (call: IdentifiedCall, keys: UsedKeys) => LockQueue;

export function lockMethods(
  backend: ClientApiBackend,
  maxRequestBytes: number,
  sharing: FairSharing,
): [string, BidiMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  const waits = new LockWaitTracker(backend);
  const blocking = blockingMethodsWith(sharing);
  const queueOf: QueueOf = ({ caller, counted }, keys) => {
    counted.keys = keys;
    return new LockQueue(backend, caller, { maxRequestBytes, call: counted });
  };
  return [
    ...methodsOf('v3lockpb.Lock', {
      Lock: blocking({ request: lock.LockRequest, response: lock.LockResponse }, async ({ name, lease }, call) => {
        if (lease === 0n) sharing.checkLeaseShare(call.counted);
        const queue = queueOf(call, rangeBelow(name));
        const endWait = waits.begin(call.counted.who, name);
        const { key } = await queue
          .enter({ name, lease }, call.signal, call.onWait)
          .finally(() => endWait(call.signal.aborted));
        return { header: headers.now(), key };
      }),
      Unlock: blocking({ request: lock.UnlockRequest, response: lock.UnlockResponse }, async ({ key }, call) => {
        const value = pb.DeleteRangeRequest.fromPartial({ key });
        await queueOf(call, { key }).txn({
          compare: [],
          success: [{ request: { $case: 'requestDeleteRange', value } }],
          failure: [],
        });
        return { header: headers.now() };
      }),
    }),
    ...electionMethods(headers, queueOf, sharing),
  ];
}

function electionMethods(headers: EtcdResponseHeaders, queueOf: QueueOf, sharing: FairSharing): [string, BidiMethod][] {
  const blocking = blockingMethodsWith(sharing);
  return methodsOf<BidiMethod>('v3electionpb.Election', {
    Campaign: blocking(
      { request: election.CampaignRequest, response: election.CampaignResponse },
      async ({ name, lease, value }, call) => {
        if (lease === 0n) sharing.checkLeaseShare(call.counted);
        const place = await queueOf(call, rangeBelow(name)).enter({ name, lease, value }, call.signal, call.onWait);
        const leader = { name, key: place.key, rev: place.createRevision, lease: place.lease };
        return { header: headers.now(), leader };
      },
    ),
    Proclaim: blocking(
      { request: election.ProclaimRequest, response: election.ProclaimResponse },
      async ({ leader, value }, call) => {
        const { key, rev, lease } = leader ?? throwEtcdError(LEADER_MISSING);
        await queueOf(call, { key }).proclaim({ key, createRevision: rev, lease }, value);
        return { header: headers.now() };
      },
    ),
    Leader: blocking({ request: election.LeaderRequest, response: election.LeaderResponse }, async ({ name }, call) => {
      const queue = queueOf(call, rangeBelow(name));
      await queue.catchUp();
      const kv = queue.first(name) ?? throwEtcdError({ code: grpcCode.unknown, message: 'election: no leader' });
      return { header: headers.now(), kv };
    }),
    Resign: blocking(
      { request: election.ResignRequest, response: election.ResignResponse },
      async ({ leader }, call) => {
        const { key, rev } = leader ?? throwEtcdError(LEADER_MISSING);
        await queueOf(call, { key }).leave({ key, createRevision: rev });
        return { header: headers.now() };
      },
    ),
    Observe: (bidiCall) => observation(bidiCall, headers, queueOf),
  });
}

/** Reports the election's leader, now and whenever the leader or its proclaimed value changes. */
function observation(bidiCall: BidiStream, headers: EtcdResponseHeaders, queueOf: QueueOf): BidiHandler {
  let stop = (): void => {};
  let reportedRevision = 0n;
  const tell = (kv: KeyValue | null) => {
    if (kv === null || !bidiCall.isOpen || kv.modRevision === reportedRevision) return;
    reportedRevision = kv.modRevision;
    bidiCall.send(encodeProtobufMessage(election.LeaderResponse, { header: headers.now(), kv }));
  };
  const begin = (bytes: Uint8Array) => {
    const { name } = election.LeaderRequest.decode(bytes);
    const queue = queueOf(bidiCall, rangeBelow(name));
    const poll = () => {
      try {
        tell(queue.first(name));
      } catch (error) {
        bidiCall.fail(error);
      }
    };
    stop = queue.watch(name, poll);
    poll();
    // An observer may stay for days, so it counts as served now, like a new watcher.
    bidiCall.counted.answered(null);
  };
  return { ...singleRequestHandler(bidiCall, begin), onClose: () => stop() };
}
