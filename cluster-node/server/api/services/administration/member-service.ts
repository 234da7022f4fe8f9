/** etcdserverpb.Cluster: lists and changes the members. A new member is always a learner, so adding one cannot cost the quorum. */
import { rootOnly } from '../../../../kv/admin/rights.ts';
import { etcdErrors, grpcCode, memberErrors } from '../../../../kv/errors.ts';
import type { ConfigurationChange, Member } from '../../../../shared/contract/cluster/configuration.ts';
import { clientEndpointOf, joinHostPort } from '../../../../shared/contract/cluster/node-addresses.ts';
import { memberAddressSchema } from '../../../../shared/contract/cluster/node-config.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';
import { EtcdResponseHeaders, etcdMemberIdOf } from '../basics/etcd-ids.ts';
import { unaryMethod, methodsOf } from '../basics/unary-method.ts';
import { proposeAdminChange } from './propose-admin-change.ts';
import { prepareChangeRecord } from './record-change.ts';

type Endpoint = Pick<Member, 'address' | 'peerPort'>;

const PEER_URL = /^https?:\/\/(?:\[(.+)\]|([^:]+)):(\d+)$/;
const endpointSchema = memberAddressSchema.pick({ address: true, peerPort: true });
const CATCH_UP_MS = 1000;

export function memberMethods(backend: ClientApiBackend, clientScheme: 'http' | 'https'): [string, UnaryMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  const listOf = (members: readonly Member[]) => ({
    header: headers.now(),
    members: members.map((member) => etcdMember(member, clientScheme)),
  });
  const list = async ({ linearizable }: pb.MemberListRequest, { timeoutMs, caller }: GrpcCall) => {
    if (linearizable) await backend.readBarrier(timeoutMs, caller).catch(rethrowAsGrpcError);
    return listOf(backend.members);
  };
  /** Checks a request against the newest members and permissions. */
  const changing =
    <Request>(act: (backend: ClientApiBackend, request: Request, call: GrpcCall) => Promise<readonly Member[]>) =>
    async (request: Request, call: GrpcCall) => {
      await backend.readBarrier(call.timeoutMs, call.caller).catch(rethrowAsGrpcError);
      call.caller.require(rootOnly);
      return listOf(await act(backend, request, call));
    };
  return methodsOf('etcdserverpb.Cluster', {
    MemberList: unaryMethod({ request: pb.MemberListRequest, response: pb.MemberListResponse }, list),
    MemberAdd: unaryMethod({ request: pb.MemberAddRequest, response: pb.MemberAddResponse }, async (request, call) => {
      const answer = await changing(add)(request, call);
      return { ...answer, member: answer.members.at(-1) };
    }),
    MemberPromote: unaryMethod(
      { request: pb.MemberPromoteRequest, response: pb.MemberPromoteResponse },
      changing(promote),
    ),
    MemberUpdate: unaryMethod({ request: pb.MemberUpdateRequest, response: pb.MemberUpdateResponse }, changing(update)),
    MemberRemove: unaryMethod({ request: pb.MemberRemoveRequest, response: pb.MemberRemoveResponse }, changing(remove)),
  });
}

/**
 * The request has only a peer URL. The node ID, name and client port follow documented rules, so that the new node can
 * be configured to match (docs/reference/files.md).
 */
function add(backend: ClientApiBackend, { peerURLs }: pb.MemberAddRequest, call: GrpcCall) {
  const place = peerEndpointIn(peerURLs);
  if (backend.members.some((member) => isAt(member, place))) throwEtcdError(memberErrors.urlExists);
  const slot = backend.nextMemberSlot;
  const nodeId = `n-${backend.clusterId.slice(2, 6)}${String(slot).padStart(4, '0')}`;
  return change(
    backend,
    { kind: 'addLearner', member: { ...place, nodeId, name: `node-${slot}`, clientPort: place.peerPort - 1 } },
    call,
  );
}

function promote(backend: ClientApiBackend, { ID }: pb.MemberPromoteRequest, call: GrpcCall) {
  const { role, memberSlot } = memberWith(backend, ID);
  if (role !== 'learner') throwEtcdError(memberErrors.notLearner);
  return change(backend, { kind: 'promote', memberSlot }, call);
}

function remove(backend: ClientApiBackend, { ID }: pb.MemberRemoveRequest, call: GrpcCall) {
  return change(backend, { kind: 'remove', memberSlot: memberWith(backend, ID).memberSlot }, call);
}

async function update(backend: ClientApiBackend, { ID, peerURLs }: pb.MemberUpdateRequest, call: GrpcCall) {
  const place = peerEndpointIn(peerURLs);
  const member = memberWith(backend, ID);
  if (isAt(member, place)) return backend.members;
  if (backend.members.some((other) => isAt(other, place))) throwEtcdError(memberErrors.urlExists);
  if (backend.isConnected(member.memberSlot))
    refuse(`${member.name} is running at its current address and would be cut off: stop it first`);
  const text = `moved the member ${member.name} to ${joinHostPort(place.address, place.peerPort)}`;
  const record = prepareChangeRecord(backend, call, { kind: 'member', text });
  await proposeAdminChange(backend, { verb: 'member update', place: { nodeId: member.nodeId, ...place } }, call);
  record();
  return backend.members;
}

async function change(
  backend: ClientApiBackend,
  wanted: ConfigurationChange,
  call: GrpcCall,
): Promise<readonly Member[]> {
  const record = prepareChangeRecord(backend, call, { kind: 'member', text: describeChange(backend, wanted) });
  const outcome = await backend.changeMembers(wanted, call.timeoutMs, call.counted);
  if (outcome.kind === 'notLeader') throwEtcdError(etcdErrors.noLeader);
  if (outcome.kind === 'unknown') throwEtcdError(etcdErrors.timeout);
  if (outcome.kind === 'refused') {
    // Tools repeat a promotion for as long as they get exactly this error.
    if (outcome.refusal === 'learnerNotReady') throwEtcdError(memberErrors.learnerNotReady);
    refuse(outcome.reason);
  }
  record();
  // The client's next list should show the change. A node that has removed itself cannot wait for that.
  await backend.readBarrier(CATCH_UP_MS).catch(() => undefined);
  return outcome.members.map((member) => ({
    ...member,
    ...backend.members.find(({ nodeId }) => nodeId === member.nodeId),
    role: member.role,
  }));
}

function describeChange({ members }: ClientApiBackend, wanted: ConfigurationChange): string {
  if (wanted.kind === 'addLearner') return `added the learner ${wanted.member.name}`;
  if (wanted.kind === 'setQuorums') return 'changed the quorums';
  const { name } = members.find(({ memberSlot }) => memberSlot === wanted.memberSlot) ?? {};
  return `${wanted.kind === 'promote' ? 'promoted' : 'removed'} the member ${name}`;
}

function refuse(reason: string): never {
  throwEtcdError({ code: grpcCode.failedPrecondition, message: `the members were not changed: ${reason}` });
}

function memberWith(backend: ClientApiBackend, id: bigint): Member {
  return backend.members.find(({ nodeId }) => etcdMemberIdOf(nodeId) === id) ?? throwEtcdError(memberErrors.notFound);
}

function peerEndpointIn(urls: readonly string[]): Endpoint {
  if (urls.length > 1) refuse('a node has exactly one peer URL');
  const [, bracketed, plain, port] = PEER_URL.exec(urls[0] ?? '') ?? [];
  const { data } = endpointSchema.safeParse({ address: bracketed ?? plain, peerPort: Number(port) });
  return data !== undefined && data.peerPort > 1 ? data : throwEtcdError(memberErrors.badUrls);
}

function isAt(member: Member, { address, peerPort }: Endpoint): boolean {
  return member.address === address && member.peerPort === peerPort;
}

function etcdMember(member: Member, clientScheme: 'http' | 'https'): pb.Member {
  return {
    ID: etcdMemberIdOf(member.nodeId),
    name: member.name,
    peerURLs: [`https://${joinHostPort(member.address, member.peerPort)}`],
    clientURLs: [`${clientScheme}://${clientEndpointOf(member)}`],
    isLearner: member.role === 'learner',
  };
}
