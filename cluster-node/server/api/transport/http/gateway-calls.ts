/** The gateway's paths, each with its gRPC call and the messages on both sides (etcd, api/etcdserverpb/rpc.proto, google.api.http). */
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import * as election from '../../../../shared/contract/etcd/election.ts';
import * as lock from '../../../../shared/contract/etcd/lock.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { requestFieldsOf, isObject, toProtoFieldNames } from './gateway-json.ts';

export interface GatewayCall {
  readonly rpc: string;
  /** The call has one response, though it may take long. */
  readonly hasOneAnswer: boolean;
  /** The body may hold several requests. */
  readonly takesMany: boolean;
  /** JSON to protobuf. Throws an error that says what is wrong. */
  write(json: unknown): Uint8Array;
  /** Protobuf to JSON. */
  read(response: Uint8Array): unknown;
}

interface Codec<T> {
  encode(message: T): BinaryWriter;
  decode(bytes: Uint8Array): T;
  fromJSON(object: unknown): T;
  toJSON(message: T): unknown;
}

function call<Request, Response>(rpc: string, request: Codec<Request>, response: Codec<Response>): GatewayCall {
  const fields = requestFieldsOf(rpc);
  return {
    rpc: rpc.includes('.') ? `/${rpc}` : `/etcdserverpb.${rpc}`,
    hasOneAnswer: rpc.includes('.') && !rpc.endsWith('/Observe'),
    takesMany: rpc === 'Watch/Watch' || rpc === 'Lease/LeaseKeepAlive',
    write: (json) => {
      if (!isObject(json)) throw new TypeError('a JSON object is expected');
      return request.encode(request.fromJSON(toProtoFieldNames(json, fields))).finish();
    },
    read: (bytes) => response.toJSON(response.decode(bytes)),
  };
}

/** Older clients use the prefix /v3beta/. */
export const gatewayCalls: ReadonlyMap<string, GatewayCall> = new Map(
  Object.entries({
    '/v3/kv/range': call('KV/Range', pb.RangeRequest, pb.RangeResponse),
    '/v3/kv/put': call('KV/Put', pb.PutRequest, pb.PutResponse),
    '/v3/kv/deleterange': call('KV/DeleteRange', pb.DeleteRangeRequest, pb.DeleteRangeResponse),
    '/v3/kv/txn': call('KV/Txn', pb.TxnRequest, pb.TxnResponse),
    '/v3/kv/compaction': call('KV/Compact', pb.CompactionRequest, pb.CompactionResponse),
    '/v3/watch': call('Watch/Watch', pb.WatchRequest, pb.WatchResponse),
    '/v3/lease/grant': call('Lease/LeaseGrant', pb.LeaseGrantRequest, pb.LeaseGrantResponse),
    '/v3/lease/revoke': call('Lease/LeaseRevoke', pb.LeaseRevokeRequest, pb.LeaseRevokeResponse),
    '/v3/kv/lease/revoke': call('Lease/LeaseRevoke', pb.LeaseRevokeRequest, pb.LeaseRevokeResponse),
    '/v3/lease/keepalive': call('Lease/LeaseKeepAlive', pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse),
    '/v3/lease/timetolive': call('Lease/LeaseTimeToLive', pb.LeaseTimeToLiveRequest, pb.LeaseTimeToLiveResponse),
    '/v3/kv/lease/timetolive': call('Lease/LeaseTimeToLive', pb.LeaseTimeToLiveRequest, pb.LeaseTimeToLiveResponse),
    '/v3/lease/leases': call('Lease/LeaseLeases', pb.LeaseLeasesRequest, pb.LeaseLeasesResponse),
    '/v3/kv/lease/leases': call('Lease/LeaseLeases', pb.LeaseLeasesRequest, pb.LeaseLeasesResponse),
    '/v3/cluster/member/list': call('Cluster/MemberList', pb.MemberListRequest, pb.MemberListResponse),
    '/v3/cluster/member/add': call('Cluster/MemberAdd', pb.MemberAddRequest, pb.MemberAddResponse),
    '/v3/cluster/member/promote': call('Cluster/MemberPromote', pb.MemberPromoteRequest, pb.MemberPromoteResponse),
    '/v3/cluster/member/update': call('Cluster/MemberUpdate', pb.MemberUpdateRequest, pb.MemberUpdateResponse),
    '/v3/cluster/member/remove': call('Cluster/MemberRemove', pb.MemberRemoveRequest, pb.MemberRemoveResponse),
    '/v3/maintenance/downgrade': call('Maintenance/Downgrade', pb.DowngradeRequest, pb.DowngradeResponse),
    '/v3/maintenance/status': call('Maintenance/Status', pb.StatusRequest, pb.StatusResponse),
    '/v3/maintenance/alarm': call('Maintenance/Alarm', pb.AlarmRequest, pb.AlarmResponse),
    '/v3/maintenance/defragment': call('Maintenance/Defragment', pb.DefragmentRequest, pb.DefragmentResponse),
    '/v3/maintenance/hash': call('Maintenance/HashKV', pb.HashKVRequest, pb.HashKVResponse),
    '/v3/maintenance/hashkv': call('Maintenance/HashKV', pb.HashKVRequest, pb.HashKVResponse),
    '/v3/maintenance/snapshot': call('Maintenance/Snapshot', pb.SnapshotRequest, pb.SnapshotResponse),
    '/v3/maintenance/transfer-leadership': call('Maintenance/MoveLeader', pb.MoveLeaderRequest, pb.MoveLeaderResponse),
    '/v3/lock/lock': call('v3lockpb.Lock/Lock', lock.LockRequest, lock.LockResponse),
    '/v3/lock/unlock': call('v3lockpb.Lock/Unlock', lock.UnlockRequest, lock.UnlockResponse),
    '/v3/election/campaign': call(
      'v3electionpb.Election/Campaign',
      election.CampaignRequest,
      election.CampaignResponse,
    ),
    '/v3/election/proclaim': call(
      'v3electionpb.Election/Proclaim',
      election.ProclaimRequest,
      election.ProclaimResponse,
    ),
    '/v3/election/leader': call('v3electionpb.Election/Leader', election.LeaderRequest, election.LeaderResponse),
    '/v3/election/observe': call('v3electionpb.Election/Observe', election.LeaderRequest, election.LeaderResponse),
    '/v3/election/resign': call('v3electionpb.Election/Resign', election.ResignRequest, election.ResignResponse),
    '/v3/auth/authenticate': call('Auth/Authenticate', pb.AuthenticateRequest, pb.AuthenticateResponse),
    '/v3/auth/enable': call('Auth/AuthEnable', pb.AuthEnableRequest, pb.AuthEnableResponse),
    '/v3/auth/disable': call('Auth/AuthDisable', pb.AuthDisableRequest, pb.AuthDisableResponse),
    '/v3/auth/status': call('Auth/AuthStatus', pb.AuthStatusRequest, pb.AuthStatusResponse),
    '/v3/auth/user/add': call('Auth/UserAdd', pb.AuthUserAddRequest, pb.AuthUserAddResponse),
    '/v3/auth/user/get': call('Auth/UserGet', pb.AuthUserGetRequest, pb.AuthUserGetResponse),
    '/v3/auth/user/list': call('Auth/UserList', pb.AuthUserListRequest, pb.AuthUserListResponse),
    '/v3/auth/user/delete': call('Auth/UserDelete', pb.AuthUserDeleteRequest, pb.AuthUserDeleteResponse),
    '/v3/auth/user/changepw': call(
      'Auth/UserChangePassword',
      pb.AuthUserChangePasswordRequest,
      pb.AuthUserChangePasswordResponse,
    ),
    '/v3/auth/user/grant': call('Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, pb.AuthUserGrantRoleResponse),
    '/v3/auth/user/revoke': call('Auth/UserRevokeRole', pb.AuthUserRevokeRoleRequest, pb.AuthUserRevokeRoleResponse),
    '/v3/auth/role/add': call('Auth/RoleAdd', pb.AuthRoleAddRequest, pb.AuthRoleAddResponse),
    '/v3/auth/role/get': call('Auth/RoleGet', pb.AuthRoleGetRequest, pb.AuthRoleGetResponse),
    '/v3/auth/role/list': call('Auth/RoleList', pb.AuthRoleListRequest, pb.AuthRoleListResponse),
    '/v3/auth/role/delete': call('Auth/RoleDelete', pb.AuthRoleDeleteRequest, pb.AuthRoleDeleteResponse),
    '/v3/auth/role/grant': call(
      'Auth/RoleGrantPermission',
      pb.AuthRoleGrantPermissionRequest,
      pb.AuthRoleGrantPermissionResponse,
    ),
    '/v3/auth/role/revoke': call(
      'Auth/RoleRevokePermission',
      pb.AuthRoleRevokePermissionRequest,
      pb.AuthRoleRevokePermissionResponse,
    ),
  }).flatMap(([path, one]) => [
    [path, one],
    [path.replace('/v3/', '/v3beta/'), one],
  ]),
);
