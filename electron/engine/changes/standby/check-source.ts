/** Examines a source from the hosts of its standby, as their nodes will reach it. Changes nothing. */
import { parseFreezeAlarm } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { compareReleases } from '../../../contract/changes/downgrade.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { type EtcdClient, rangeOfPrefix } from '../../hosts/etcd/client.ts';
import { openEtcdSession } from '../../hosts/etcd/open-session.ts';
import { hostNamesIn } from '../../state/certificates/names.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { SourceDuty } from '../install/cluster/duties.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { type SourceLogin, sourceDutyOf, withSourceClient } from './source-login.ts';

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
  const ask = (endpoints: readonly string[]) =>
    Promise.all(
      hostIds.flatMap((hostId) =>
        endpoints.map(async (endpoint) => {
          const route = routes.throughHost(hostId, endpoint, 'tunnel');
          const answer = await withSourceClient(route, login, (client) => client.range(ONE_KEY)).catch(
            (error: Error) => error,
          );
          const id = answer instanceof Error ? null : String(answer.header?.clusterId);
          return { hostId, route, id, error: answer instanceof Error ? answer : null };
        }),
      ),
    );
  const tried = await ask(login.endpoints);
  const denied = tried.find(({ error }) => error instanceof EtcdCallError && NOT_PERMITTED.has(error.code))?.error;
  if (denied) throw lacksRoot(denied);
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
  const { advertised, ...found } = await withSourceClient(route, login, examine).catch((error: unknown) => {
    throw error instanceof EtcdCallError && NOT_PERMITTED.has(error.code) ? lacksRoot(error) : error;
  });
  // With the other members' endpoints, the standby keeps following while the given member is down.
  const isAsSafe = (endpoint: string) => endpoint.startsWith('https:') || route.endpoint.startsWith('http:');
  const candidates = advertised.filter((one) => isAsSafe(one) && !login.endpoints.includes(one));
  const others = await ask(candidates);
  const works = (endpoint: string) => others.every((one) => one.route.endpoint !== endpoint || one.id === id);
  const endpoints = [...new Set([...login.endpoints, ...candidates.filter(works)])];
  const anonymous = withSourceClient(route, { ca: login.ca }, (client) => client.range(ONE_KEY));
  const withoutCertificate = await anonymous.then(
    () => 'everything' as const,
    (error: EtcdCallError) => (NOT_PERMITTED.has(error.code) ? ('logIn' as const) : ('nothing' as const)),
  );
  const names = route.endpoint.startsWith('https:') ? await certificateNamesAt(route, login) : [];
  const duty = sourceDutyOf({ ...login, endpoints }, id);
  return { ...duty, ...found, login, withoutCertificate, names, doubts: causesIn(tried) };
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
  await client.auth('UserList', pb.AuthUserListRequest.encode({}));
  const corrupt = await client.alarm({
    action: pb.AlarmRequest_AlarmAction.GET,
    memberID: 0n,
    alarm: pb.AlarmType.CORRUPT,
  });
  if (corrupt.alarms.some(({ memberID }) => parseFreezeAlarm(memberID) !== null))
    throw refusal('Another standby has frozen the source.', 'Follow the cluster that has replaced it.');
  if (corrupt.alarms.length > 0) throw refusal('The source has a CORRUPT alarm.', 'Repair the source first.');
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
    advertised: (await client.members()).flatMap(({ clientURLs }) => clientURLs.filter((url) => /^https?:/.test(url))),
  };
}

async function certificateNamesAt(route: Parameters<typeof withSourceClient>[0], { ca, cert, key }: SourceLogin) {
  const limits = { connectMs: 5000, signal: new AbortController().signal };
  const { session, certificate } = await openEtcdSession({ ...route, tls: { ca, cert, key } }, limits);
  session.destroy();
  return certificate ? hostNamesIn(certificate) : [];
}
