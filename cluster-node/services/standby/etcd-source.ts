/** A standby's source, through etcd's API. */
import { isDeepStrictEqual } from 'node:util';
import { authDataSchema } from '../../kv/admin/admin-change.ts';
import { grpcCode } from '../../kv/errors.ts';
import {
  type InspectionAnswer,
  type InspectionCallName,
  type InspectionRequest,
  inspectionCalls,
  inspectionMethodPath,
} from '../../shared/contract/clients/inspection.ts';
import { REVISION_REQUEST } from '../../shared/contract/clients/revision-request.ts';
import * as pb from '../../shared/contract/etcd/rpc.ts';
import type { SourceAccess } from './source.ts';
import { hasGrpcCode, type SourceClient } from './source-client.ts';
import { haveUsersChanged, readUsersFromSnapshot } from './source-users.ts';
import { createSourceWatch } from './source-watch.ts';

const RANGE = '/etcdserverpb.KV/Range';
const { GET, ACTIVATE, DEACTIVATE } = pb.AlarmRequest_AlarmAction;

/** `scratchPath`: where a snapshot of the source may be stored for a moment. */
export function createEtcdSource(client: SourceClient, scratchPath: string): SourceAccess {
  const alarm = async (action: pb.AlarmRequest_AlarmAction, memberID: bigint) => {
    const request = pb.AlarmRequest.encode({ action, memberID, alarm: pb.AlarmType.CORRUPT }).finish();
    return pb.AlarmResponse.decode(await client.unary('/etcdserverpb.Maintenance/Alarm', request)).alarms;
  };
  /** null: the source does not have this call. */
  const inspect = async <Name extends InspectionCallName>(name: Name, request: InspectionRequest<Name>) => {
    try {
      const answer = await client.unary(inspectionMethodPath(name), Buffer.from(JSON.stringify(request)));
      return inspectionCalls[name].answer.parse(JSON.parse(Buffer.from(answer).toString())) as InspectionAnswer<Name>;
    } catch (error) {
      if (hasGrpcCode(error, grpcCode.unimplemented)) return null;
      throw error;
    }
  };
  const askSynod = (withUsers: boolean) => inspect('ForStandby', { serializable: false, withUsers });
  return {
    id: client.etcdClusterId,
    revision: async () => Number(pb.RangeResponse.decode(await client.unary(RANGE, REVISION_REQUEST)).header?.revision),
    watch: createSourceWatch(client),
    // The node that has sent the revision answers, because all calls share its connection.
    stamps: async (from) => (await inspect('Stamps', { serializable: true, from }))?.stamps ?? null,
    async range(request) {
      try {
        const encoded = pb.RangeRequest.encode(pb.RangeRequest.create(request)).finish();
        return pb.RangeResponse.decode(await client.unary(RANGE, encoded)).kvs;
      } catch (error) {
        if (hasGrpcCode(error, grpcCode.outOfRange)) return null;
        throw error;
      }
    },
    leaseIds: () =>
      client.use(async (connection) => {
        // etcd lists the leases that the member knows, so a read must first bring that member up to date.
        await connection.unary(RANGE, REVISION_REQUEST);
        const answer = await connection.unary('/etcdserverpb.Lease/LeaseLeases', new Uint8Array(0));
        return pb.LeaseLeasesResponse.decode(answer).leases.map(({ ID }) => ID);
      }),
    async lease(ID) {
      const request = pb.LeaseTimeToLiveRequest.encode({ ID, keys: false }).finish();
      const answer = await client.unary('/etcdserverpb.Lease/LeaseTimeToLive', request);
      const { grantedTTL, TTL } = pb.LeaseTimeToLiveResponse.decode(answer);
      return grantedTTL === 0n ? null : { ttl: Number(grantedTTL), leftSeconds: Number(TTL) };
    },
    async changedUsers(known, { isThorough }) {
      if (!((await haveUsersChanged(client, known)) ?? isThorough)) return null;
      const ofSynod = await askSynod(true);
      const auth = ofSynod ? authDataSchema.parse(ofSynod.auth) : await readUsersFromSnapshot(client, scratchPath);
      return isDeepStrictEqual(auth, known) ? null : auth;
    },
    corruptAlarms: async () => (await alarm(GET, 0n)).map(({ memberID }) => memberID),
    setCorruptAlarm: async (memberId, isActive) => void (await alarm(isActive ? ACTIVATE : DEACTIVATE, memberId)),
    async acceptsChanges() {
      // No lease has this id.
      const request = pb.LeaseRevokeRequest.encode({ ID: 0n }).finish();
      try {
        await client.unary('/etcdserverpb.Lease/LeaseRevoke', request);
      } catch (error) {
        if (hasGrpcCode(error, grpcCode.dataLoss)) return false;
        if (!hasGrpcCode(error, grpcCode.notFound)) throw error;
      }
      return true;
    },
    synodFacts: () => askSynod(false),
  };
}
