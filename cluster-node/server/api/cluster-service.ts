/** etcdserverpb.Maintenance/Status: this node's status. */
import * as pb from '../../shared/contract/etcd/rpc.ts';
import { etcdAlarmsOf } from './alarm-service.ts';
import { ResponseHeaders, unaryMethod } from './calls.ts';
import { ETCD_VERSION } from './etcd-version.ts';
import type { UnaryMethod } from './grpc-server.ts';
import { memberIdOf, termOf } from './identity.ts';
import type { NodePort } from './port.ts';

export function clusterMethods(port: NodePort): [string, UnaryMethod][] {
  const headers = new ResponseHeaders(port);
  return [
    [
      '/etcdserverpb.Maintenance/Status',
      unaryMethod({ request: pb.StatusRequest, response: pb.StatusResponse }, () => statusOf(port, headers)),
    ],
  ];
}

/** etcd's Raft figures in our terms: term = ballot (unique, growing), index = decided slot, applied index = applied slot. */
function statusOf(port: NodePort, headers: ResponseHeaders): pb.StatusResponse {
  const status = port.status();
  const leader = port.members.find((member) => member.memberSlot === status.believedLeader);
  const { totalBytes, unusedBytes } = port.machine.held;
  // Same wording as etcd, including the trailing space.
  const alarms = etcdAlarmsOf(port).map(
    ({ memberID, alarm }) => `memberID:${memberID} alarm:${pb.alarmTypeToJSON(alarm)} `,
  );
  return {
    header: headers.now(),
    version: ETCD_VERSION,
    dbSize: BigInt(totalBytes),
    dbSizeInUse: BigInt(totalBytes - unusedBytes),
    leader: leader ? memberIdOf(leader.nodeId) : 0n,
    raftIndex: BigInt(status.decidedUpTo),
    raftTerm: termOf(port),
    raftAppliedIndex: BigInt(status.appliedUpTo),
    errors: leader ? alarms : ['etcdserver: no leader', ...alarms],
    isLearner: port.members.some(({ memberSlot, role }) => memberSlot === port.self.memberSlot && role === 'learner'),
  };
}
