/** etcdserverpb.Maintenance/Status: this node's status. */
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { UnaryMethod } from '../../identity/identified-call.ts';
import { EtcdResponseHeaders, etcdMemberIdOf, etcdRaftTermOf } from '../basics/etcd-ids.ts';
import { ETCD_MINOR_VERSION, ETCD_VERSION } from '../basics/etcd-version.ts';
import { unaryMethod, methodsOf } from '../basics/unary-method.ts';
import { etcdAlarmsOf } from './alarm-service.ts';

export function statusMethods(backend: ClientApiBackend): [string, UnaryMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  return methodsOf('etcdserverpb.Maintenance', {
    Status: unaryMethod({ request: pb.StatusRequest, response: pb.StatusResponse }, () => statusOf(backend, headers)),
  });
}

/** etcd's Raft figures in our terms: term = ballot (unique, growing), index = decided slot, applied index = applied slot. */
function statusOf(backend: ClientApiBackend, headers: EtcdResponseHeaders): pb.StatusResponse {
  const status = backend.status();
  const leader = backend.members.find((member) => member.memberSlot === status.believedLeader);
  const { totalBytes, unusedBytes } = backend.machine.held;
  // etcdctl 3.6 divides by the size, which is never 0 in etcd.
  const sizeBytes = Math.max(1, totalBytes);
  // Same wording as etcd, including the trailing space.
  const alarms = etcdAlarmsOf(backend).map(
    ({ memberID, alarm }) => `memberID:${memberID} alarm:${pb.alarmTypeToJSON(alarm)} `,
  );
  return {
    header: headers.now(),
    version: ETCD_VERSION,
    storageVersion: ETCD_MINOR_VERSION,
    dbSize: BigInt(sizeBytes),
    dbSizeInUse: BigInt(sizeBytes - unusedBytes),
    dbSizeQuota: BigInt(Math.floor(backend.quotaBytes ?? 0)),
    leader: leader ? etcdMemberIdOf(leader.nodeId) : 0n,
    raftIndex: BigInt(status.decidedUpTo),
    raftTerm: etcdRaftTermOf(backend),
    raftAppliedIndex: BigInt(status.appliedUpTo),
    errors: leader ? alarms : ['etcdserver: no leader', ...alarms],
    isLearner: backend.members.some(
      ({ memberSlot, role }) => memberSlot === backend.self.memberSlot && role === 'learner',
    ),
  };
}
