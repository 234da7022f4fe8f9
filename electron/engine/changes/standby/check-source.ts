/** Examines a source from the hosts of its standby, as their nodes will reach it. Changes nothing. */
import { parseFreezeAlarm } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { hostNamesIn } from '../../../../cluster-node/shared/contract/cluster/host-names.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { compareReleases } from '../../../contract/changes/downgrade.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { type EtcdChannel, EtcdClient, rangeOfPrefix } from '../../hosts/etcd/client.ts';
import { openEtcdSession } from '../../hosts/etcd/open-session.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { SourceDuty } from '../install/cluster/duties.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { indirectEndpointsOf, isGrpcProxy } from './source-endpoints.ts';
import { probeRequestLimits, type RequestLimits } from './source-limits.ts';
import {
  type SourceLogin,
  type SourceRoute,
  sourceDutyOf,
  withSourceChannel,
  withSourceClient,
} from './source-login.ts';

const MIN_ETCD_VERSION = '3.4.0';
/** gRPC's codes for a call that lacks a login or a permission. etcd reports a missing user as an invalid argument. */
const NOT_PERMITTED = new Set<number | null>([3, 7, 16]);
const ONE_KEY = { key: Uint8Array.of(0), countOnly: true };

export interface SourceFacts extends SourceDuty {
  readonly login: SourceLogin;
  readonly version: string;
  readonly revision: number;
  readonly bytes: number;
  readonly hasKubernetes: boolean;
  readonly hasPatroni: boolean;
  readonly hasCompacted: boolean;
  /** null: the source is a cluster of this console. */
  readonly limits: RequestLimits | null;
  /** What a client without a certificate can do. */
  readonly withoutCertificate: 'nothing' | 'logIn' | 'everything';
  /** The names in the certificate that the source shows to its clients. */
  readonly names: readonly string[];
  /** The endpoints that do not work from all hosts, each with the cause. */
  readonly doubts: readonly string[];
}

const refusal = (message: string, nextStep: string) => new FailureError({ kind: 'refused', message, nextStep });

/** Throws FailureError `refused`. */
export async function checkSource(
  { routes, hosts }: ClusterContext,
  login: SourceLogin,
  hostIds: readonly string[],
): Promise<SourceFacts> {
  const isEtcd = login.clusterId === undefined;
  const identify = async (channel: EtcdChannel) => {
    const { clusterId, memberId = 0n } = (await new EtcdClient(channel).range(ONE_KEY)).header ?? {};
    const isProxy = isEtcd && (await isGrpcProxy(channel));
    return { id: isProxy ? null : String(clusterId), memberId, isProxy, error: null };
  };
  const ask = (endpoints: readonly string[]) =>
    Promise.all(
      hostIds.flatMap((hostId) =>
        endpoints.map(async (endpoint) => {
          const route = routes.throughHost(hostId, endpoint, 'tunnel');
          const answer = await withSourceChannel({ route, login, isPatient: true }, identify).catch((error: Error) => ({
            id: null,
            memberId: 0n,
            isProxy: false,
            error,
          }));
          return { hostId, route, endpoint, ...answer };
        }),
      ),
    );
  const tried = await ask(login.endpoints);
  const denied = tried.find(({ error }) => error instanceof EtcdCallError && NOT_PERMITTED.has(error.code))?.error;
  if (denied) throw lacksRoot(denied);
  const proxy = tried.find(({ isProxy }) => isProxy);
  if (proxy)
    throw refusal(
      `${proxy.endpoint} is a gRPC proxy, which does not pass on every change of the source.`,
      "Specify the endpoints of etcd's members, as in the proxy's own configuration.",
    );
  const causesIn = (some: typeof tried) => [
    ...new Set(some.flatMap(({ error }) => (error ? failureOf(error).message : []))),
  ];
  const cutOff = hostIds.find((hostId) => tried.every((one) => one.hostId !== hostId || one.id === null));
  const first = tried.find(({ id }) => id !== null);
  if (cutOff !== undefined || !first?.id)
    throw refusal(
      `${hosts.get(cutOff ?? '').name} cannot use the source: ${causesIn(tried.filter(({ hostId }) => hostId === cutOff)).join('; ')}.`,
      "Check the endpoints, the source's CA and client certificate, and that no firewall is in between.",
    );
  const { id, route } = first;
  if (tried.some((one) => (one.id ?? id) !== id))
    throw refusal('The endpoints belong to different clusters.', 'Specify the endpoints of one cluster.');
  const { members, ...found } = await withSourceClient(route, login, examine).catch((error: unknown) => {
    throw error instanceof EtcdCallError && NOT_PERMITTED.has(error.code) ? lacksRoot(error) : error;
  });
  // With the other members' endpoints, the standby keeps following while the given member is down.
  const isAsSafe = (endpoint: string) => endpoint.startsWith('https:') || route.endpoint.startsWith('http:');
  const advertised = new Set(members.flatMap(({ clientURLs }) => clientURLs.filter((url) => /^https?:/.test(url))));
  const candidates = [...advertised].filter((one) => isAsSafe(one) && !login.endpoints.includes(one));
  const others = await ask(candidates);
  const works = (endpoint: string) => others.every((one) => one.route.endpoint !== endpoint || one.id === id);
  const endpoints = [...new Set([...login.endpoints, ...candidates.filter(works)])];
  const answers = [...tried, ...others].filter((one) => one.id === id && endpoints.includes(one.endpoint));
  const indirect = isEtcd ? indirectEndpointsOf(answers, members) : [];
  if (indirect === null)
    throw refusal(
      `The hosts reach none of the source's members at an address of its own, so ${first.endpoint} may be a load balancer. That would drop the source once it is frozen, and a failed promotion could not thaw it.`,
      `Let the hosts reach the members${candidates.length > 0 ? ` at ${formatList(candidates)}` : ''}, or specify an endpoint for each member.`,
    );
  const limits = isEtcd ? await withSourceChannel({ route, login, isPatient: false }, probeRequestLimits) : null;
  const anonymous = withSourceClient(route, { ca: login.ca }, (client) => client.range(ONE_KEY));
  const withoutCertificate = await anonymous.then(
    () => 'everything' as const,
    (error: EtcdCallError) => (NOT_PERMITTED.has(error.code) ? ('logIn' as const) : ('nothing' as const)),
  );
  const names = route.endpoint.startsWith('https:') ? await certificateNamesAt(route, login) : [];
  const { indirectEndpoints: _, ...given } = login;
  const duty = sourceDutyOf({ ...given, endpoints, ...(indirect.length > 0 && { indirectEndpoints: indirect }) }, id);
  return { ...duty, ...found, limits, login, withoutCertificate, names, doubts: causesIn(tried) };
}

function lacksRoot({ message }: Error): FailureError {
  return refusal(
    `The source has refused the standby's login: ${message}.`,
    'Specify the certificate or the password of a user with the root role, which a snapshot and the freeze need.',
  );
}

async function examine(client: EtcdClient) {
  const { version, dbSize, dbSizeInUse, header } = await client.status();
  if (compareReleases(version, MIN_ETCD_VERSION) < 0)
    throw refusal(`The source runs etcd ${version}.`, 'Upgrade it to 3.4 or later, or restore its snapshot instead.');
  const corrupt = await client.alarm({
    action: pb.AlarmRequest_AlarmAction.GET,
    memberID: 0n,
    alarm: pb.AlarmType.CORRUPT,
  });
  if (corrupt.alarms.some(({ memberID }) => parseFreezeAlarm(memberID) !== null))
    throw refusal('Another standby has frozen the source.', 'Follow the cluster that has replaced it.');
  if (corrupt.alarms.length > 0) throw refusal('The source has a CORRUPT alarm.', 'Repair the source first.');
  await client.auth('UserList', pb.AuthUserListRequest.encode({}));
  const keysBelow = async (prefix: string, limit: bigint) =>
    (await client.range({ ...rangeOfPrefix(Buffer.from(prefix)), keysOnly: true, limit })).kvs.map(({ key }) =>
      Buffer.from(key).toString(),
    );
  return {
    version,
    revision: Number(header?.revision),
    bytes: Number(dbSizeInUse || dbSize),
    // Every API server keeps this key, whatever its prefix.
    hasKubernetes: (await keysBelow('compact_rev_key', 1n)).length + (await keysBelow('/registry/', 1n)).length > 0,
    hasPatroni: (await keysBelow('/service/', 100n)).some((key) => /\/(initialize|members\/.+)$/.test(key)),
    hasCompacted: await client.range({ ...ONE_KEY, revision: 1n }).then(
      () => false,
      (error: unknown) => (error instanceof EtcdCallError && error.refusal === 'compacted') || Promise.reject(error),
    ),
    members: await client.members(),
  };
}

async function certificateNamesAt(route: SourceRoute, { ca, cert, key }: SourceLogin) {
  const limits = { connectMs: 5000, signal: new AbortController().signal };
  const { session, certificate } = await openEtcdSession({ ...route, tls: { ca, cert, key } }, limits);
  session.destroy();
  return hostNamesIn(certificate ?? undefined);
}
