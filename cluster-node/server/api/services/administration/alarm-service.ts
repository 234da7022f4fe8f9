/**
 * etcdserverpb.Maintenance/Alarm. An alarm that a client activates is replicated and stays until a client deactivates it. A node's own
 * alarm ends with its cause and cannot be deactivated. A standby's freeze is listed as an alarm, but no etcd client can change it.
 */
import { rootOnly } from '../../../../kv/admin/rights.ts';
import { etcdErrors, grpcCode } from '../../../../kv/errors.ts';
import { parseFreezeAlarm } from '../../../../shared/contract/clients/standby.ts';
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

export function alarmMethods(backend: ClientApiBackend): [string, UnaryMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  const method = unaryMethod({ request: pb.AlarmRequest, response: pb.AlarmResponse }, async (request, call) => {
    const alarms = await (request.action === GET ? list(backend, request, call) : change(backend, request, call));
    return { header: headers.now(), alarms };
  });
  return [['/etcdserverpb.Maintenance/Alarm', method]];
}

async function list(
  backend: ClientApiBackend,
  { memberID, alarm }: pb.AlarmRequest,
  call: GrpcCall,
): Promise<pb.AlarmMember[]> {
  await backend.readBarrier(Math.min(CATCH_UP_MS, call.timeoutMs / 2)).catch(() => undefined);
  return etcdAlarmsOf(backend).filter(
    (one) => (memberID === 0n || memberID === one.memberID) && (alarm === NONE || alarm === one.alarm),
  );
}

async function change(
  backend: ClientApiBackend,
  { action, memberID, alarm }: pb.AlarmRequest,
  call: GrpcCall,
): Promise<pb.AlarmMember[]> {
  if (alarm === NONE) return [];
  if ((action !== ACTIVATE && action !== DEACTIVATE) || (alarm !== NOSPACE && alarm !== CORRUPT))
    throwEtcdError({ code: grpcCode.invalidArgument, message: 'unknown alarm or action' });
  const freeze = alarm === CORRUPT ? parseFreezeAlarm(memberID) : null;
  // A standby logs in again only if it learns that its token has expired.
  if (freeze !== null && call.caller.claimsToBeStandby) call.caller.require(rootOnly);
  if (freeze !== null && !call.caller.mayChangeFreeze(freeze, { thaws: action === DEACTIVATE }))
    throwEtcdError(etcdErrors.notThawed);
  const verb = action === ACTIVATE ? 'alarm activate' : 'alarm disarm';
  const hasChanged = await proposeAdminChange(
    backend,
    { verb, alarm: { memberId: String(memberID), type: alarm } },
    call,
  );
  return hasChanged || action === ACTIVATE ? [{ memberID, alarm }] : [];
}

/** The nodes' own alarms and the activated ones, each once. */
export function etcdAlarmsOf(backend: ClientApiBackend): pb.AlarmMember[] {
  const own = backend.troubles().flatMap(({ nodeId, noSpace, corrupt }) =>
    [...(noSpace ? [NOSPACE] : []), ...(corrupt ? [CORRUPT] : [])].map((alarm) => ({
      memberID: etcdMemberIdOf(nodeId),
      alarm,
    })),
  );
  const activated = backend.machine.admin.alarms.map(({ memberId, type }) => ({
    memberID: BigInt(memberId),
    alarm: type,
  }));
  return [...new Map([...own, ...activated].map((one) => [`${one.memberID} ${one.alarm}`, one])).values()];
}
