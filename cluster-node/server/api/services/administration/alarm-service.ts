/**
 * etcdserverpb.Maintenance/Alarm. An alarm that a client activates is replicated and stays until a client deactivates it. A node's own
 * alarm ends with its cause and cannot be deactivated.
 */
import { grpcCode } from '../../../../kv/errors.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';
import { EtcdResponseHeaders, etcdMemberIdOf } from '../basics/etcd-ids.ts';
import { unaryMethod } from '../basics/unary-method.ts';
import { proposeAdminChange } from './propose-admin-change.ts';

const { GET, ACTIVATE, DEACTIVATE } = pb.AlarmRequest_AlarmAction;
const { NONE, NOSPACE, CORRUPT } = pb.AlarmType;
/** Alarms matter most when there is no quorum, so a list waits only briefly for the newest state. */
const CATCH_UP_MS = 1000;

export function alarmMethods(port: ClientApiBackend): [string, UnaryMethod][] {
  const headers = new EtcdResponseHeaders(port);
  const method = unaryMethod({ request: pb.AlarmRequest, response: pb.AlarmResponse }, async (request, call) => {
    const alarms = await (request.action === GET ? list(port, request, call) : change(port, request, call));
    return { header: headers.now(), alarms };
  });
  return [['/etcdserverpb.Maintenance/Alarm', method]];
}

async function list(
  port: ClientApiBackend,
  { memberID, alarm }: pb.AlarmRequest,
  call: GrpcCall,
): Promise<pb.AlarmMember[]> {
  await port.readBarrier(Math.min(CATCH_UP_MS, call.timeoutMs / 2)).catch(() => undefined);
  return etcdAlarmsOf(port).filter(
    (one) => (memberID === 0n || memberID === one.memberID) && (alarm === NONE || alarm === one.alarm),
  );
}

async function change(
  port: ClientApiBackend,
  { action, memberID, alarm }: pb.AlarmRequest,
  call: GrpcCall,
): Promise<pb.AlarmMember[]> {
  if (alarm === NONE) return [];
  if ((action !== ACTIVATE && action !== DEACTIVATE) || (alarm !== NOSPACE && alarm !== CORRUPT))
    throwEtcdError({ code: grpcCode.invalidArgument, message: 'unknown alarm or action' });
  const verb = action === ACTIVATE ? 'alarm activate' : 'alarm disarm';
  const hasChanged = await proposeAdminChange(port, { verb, alarm: { memberId: String(memberID), type: alarm } }, call);
  return hasChanged || action === ACTIVATE ? [{ memberID, alarm }] : [];
}

/** The nodes' own alarms and the activated ones, each once. */
export function etcdAlarmsOf(port: ClientApiBackend): pb.AlarmMember[] {
  const own = port.troubles().flatMap(({ nodeId, noSpace, corrupt }) =>
    [...(noSpace ? [NOSPACE] : []), ...(corrupt ? [CORRUPT] : [])].map((alarm) => ({
      memberID: etcdMemberIdOf(nodeId),
      alarm,
    })),
  );
  const activated = port.machine.admin.alarms.map(({ memberId, type }) => ({
    memberID: BigInt(memberId),
    alarm: type,
  }));
  return [...new Map([...own, ...activated].map((one) => [`${one.memberID} ${one.alarm}`, one])).values()];
}
