/** The active calls of etcdserverpb.Maintenance: they hand leadership over, free memory, and compare nodes. */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { etcdErrors, downgradeErrors } from '../../../../kv/errors.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';
import { EtcdResponseHeaders, etcdMemberIdOf } from '../basics/etcd-ids.ts';
import { unaryMethod, methodsOf } from '../basics/unary-method.ts';

const SWEPT_AT_ONCE = 10_000;

export function maintenanceMethods(backend: ClientApiBackend): [string, UnaryMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  let isBusy = false;

  const moveLeader = async (
    { targetID }: pb.MoveLeaderRequest,
    { timeoutMs }: GrpcCall,
  ): Promise<pb.MoveLeaderResponse> => {
    const target = backend.members.find(({ nodeId }) => etcdMemberIdOf(nodeId) === targetID);
    if (backend.status().believedLeader !== backend.self.memberSlot) throwEtcdError(etcdErrors.notLeader);
    if (target?.role !== 'voter') throwEtcdError(etcdErrors.badTransferee);
    const outcome = await backend.handOver(target.memberSlot, timeoutMs);
    if (outcome === 'notLeader') throwEtcdError(etcdErrors.notLeader);
    if (outcome !== 'transferred') throwEtcdError(etcdErrors.transferTimeout);
    return { header: headers.now() };
  };

  /** Scans all keys in small steps. One call at a time: each slows the node down. */
  async function runInSteps<T>({ timeoutMs, keepAnswer }: GrpcCall, steps: Iterator<void, T>): Promise<T> {
    if (isBusy) throwEtcdError(etcdErrors.tooManyRequests);
    isBusy = true;
    const endMs = performance.now() + timeoutMs;
    try {
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        const isClientGone = !keepAnswer(0);
        if (isClientGone || performance.now() > endMs) throwEtcdError(etcdErrors.timeout);
        await nextIteration();
      }
    } finally {
      isBusy = false;
      steps.return?.();
    }
  }

  /** There are no files to shrink; this frees at once the memory that compactions left behind. */
  const defragment = async (_: pb.DefragmentRequest, call: GrpcCall): Promise<pb.DefragmentResponse> => {
    await runInSteps(call, sweepSteps(backend));
    return { header: headers.now() };
  };

  const hashKeys = async ({ revision }: pb.HashKVRequest, call: GrpcCall): Promise<pb.HashKVResponse> => {
    const { machine } = backend;
    const header = headers.now();
    const compactRevision = BigInt(machine.history.compactedUpTo);
    const hashing = machine.hashAt(revision);
    if ('error' in hashing) throwEtcdError(hashing.error);
    const hashRevision = revision > 0n ? revision : header.revision;
    return { header, hash: await runInSteps(call, hashing), compactRevision, hashRevision };
  };

  /** Covers users, roles and alarms besides the keys. */
  const hashAll = async (_: pb.HashRequest, call: GrpcCall): Promise<pb.HashResponse> => {
    const admin = JSON.stringify(backend.machine.admin.content());
    const { header, hash } = await hashKeys({ revision: 0n }, call);
    return { header, hash: crc32(admin, hash) };
  };

  return methodsOf('etcdserverpb.Maintenance', {
    MoveLeader: unaryMethod({ request: pb.MoveLeaderRequest, response: pb.MoveLeaderResponse }, moveLeader),
    Defragment: unaryMethod({ request: pb.DefragmentRequest, response: pb.DefragmentResponse }, defragment),
    Hash: unaryMethod({ request: pb.HashRequest, response: pb.HashResponse }, hashAll),
    HashKV: unaryMethod({ request: pb.HashKVRequest, response: pb.HashKVResponse }, hashKeys),
    Downgrade: unaryMethod({ request: pb.DowngradeRequest, response: pb.DowngradeResponse }, refuseDowngrade),
  });
}

/** Synod emulates one version of etcd, so no target is valid and no downgrade runs. */
function refuseDowngrade({ action, version }: pb.DowngradeRequest): never {
  if (action === pb.DowngradeRequest_DowngradeAction.CANCEL) throwEtcdError(downgradeErrors.noneRunning);
  throwEtcdError(/^\d+\.\d+(\.\d+)?$/.test(version) ? downgradeErrors.invalidTarget : downgradeErrors.wrongFormat);
}

function* sweepSteps({ machine }: ClientApiBackend): Generator<void, void, void> {
  while (machine.sweep(SWEPT_AT_ONCE)) yield;
}
