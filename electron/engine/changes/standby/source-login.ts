/** Turns the source of a request into endpoints and credentials, and opens clients with them. */
import { X509Certificate } from 'node:crypto';
import { STANDBY_HEADER } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import {
  STANDBY_KEY_SECRET_NAME,
  STANDBY_PASSWORD_SECRET_NAME,
  type StandbySource,
} from '../../../../cluster-node/shared/contract/services/standby.ts';
import type { StandbyRequest, StandbySourceRequest } from '../../../contract/changes/standby.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { type EtcdChannel, EtcdClient } from '../../hosts/etcd/client.ts';
import type { EtcdEndpoint } from '../../hosts/etcd/open-session.ts';
import { badCaError, readCertificates, readCertificatesAndKeys } from '../../state/certificates/ca-files.ts';
import { loadDuties } from '../../state/certificates/duty-secrets.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { knownClusterRecord } from '../../state/store/known-records.ts';
import { endpointOf, type StoredCluster, type StoredMember } from '../../state/store/records.ts';
import type { SourceDuty } from '../install/cluster/duties.ts';
import type { ClusterContext } from '../install/host/context.ts';

const TIMEOUTS = { callMs: 10_000, connectMs: 5000 };
const AUTH_IS_OFF = 9;
/** gRPC's codes for an expired token. etcd's maintenance calls report it as an unknown error. */
const MAY_BE_EXPIRED = new Set<number | null>([2, 16]);

export interface SourceLogin extends Omit<StandbySource, 'etcdClusterId'> {
  readonly key?: string | undefined;
  readonly password?: string | undefined;
}

/** Throws FailureError `refused`, `badCa`, `noAuthorityKey`. */
export async function sourceLoginOf(
  deps: ClusterContext,
  { name, source }: StandbyRequest,
  existing: StoredCluster | undefined,
): Promise<SourceLogin> {
  if (source?.kind === 'etcd') return loginFromFiles(source);
  const stored = existing && (await loadDuties(deps.keysOf(existing.clusterId).dir, existing));
  const known = stored?.duties.standby;
  const cluster = source ? deps.store.cluster(source.clusterId) : deps.store.getCluster(known?.clusterId ?? '');
  if (cluster) return loginAsConsole(deps, cluster);
  if (stored && known) {
    const { [STANDBY_KEY_SECRET_NAME]: key, [STANDBY_PASSWORD_SECRET_NAME]: password } = stored.secrets;
    return { ...known, key, password };
  }
  throw new FailureError({
    kind: 'refused',
    message: `${name} has no source.`,
    nextStep: 'Specify a cluster or the endpoints of etcd.',
    remedies: [{ kind: 'createStandby', cluster: name, source: 'CLUSTER' }],
  });
}

/** The standby needs root's rights, whatever users the source has. */
async function loginAsConsole({ store, keysOf }: ClusterContext, { clusterId, name }: StoredCluster) {
  await keysOf(clusterId).refuseWithoutKey(name);
  const addresses = sourceAddressesOf(store.listMembers(clusterId));
  const recordSequence = knownClusterRecord(store, clusterId)?.sequence ?? 0;
  return { name, clusterId, ...addresses, recordSequence, ...(await keysOf(clusterId).consoleTls()) };
}

export const sourceAddressesOf = (members: readonly StoredMember[]) => ({
  endpoints: members.map(endpointOf),
  formerAddresses: members.flatMap(({ formerAddresses = [] }) => formerAddresses),
});

async function loginFromFiles(source: Extract<StandbySourceRequest, { kind: 'etcd' }>): Promise<SourceLogin> {
  const { endpoints, user, password } = source;
  const login = { name: new URL(endpoints[0] ?? '').host, endpoints, user, password };
  const ca = source.ca === undefined ? undefined : (await readCertificates([source.ca])).join('');
  const files = [source.cert, source.key].filter((file) => file !== undefined);
  if (files.length === 0) return { ...login, ca };
  const { certificates, keys } = await readCertificatesAndKeys(files, null);
  const [key] = keys;
  const own = key && certificates.find((one) => new X509Certificate(one).checkPrivateKey(key));
  if (key === undefined || own === undefined)
    throw badCaError(
      'The client certificate for the source and its key do not match, or one of them is missing.',
      'Specify the same files that etcdctl uses.',
    );
  const cert = [...new Set([own, ...certificates])].join('');
  return { ...login, ca, cert, key: key.export({ type: 'pkcs8', format: 'pem' }) };
}

/** What the nodes need, as a duty and its secrets. */
export function sourceDutyOf({ key, password, ...source }: SourceLogin, etcdClusterId: string): SourceDuty {
  const secrets = {
    ...(key !== undefined && { [STANDBY_KEY_SECRET_NAME]: key }),
    ...(password !== undefined && { [STANDBY_PASSWORD_SECRET_NAME]: password }),
  };
  return { source: { ...source, etcdClusterId }, secrets };
}

export type SourceRoute = Pick<EtcdEndpoint, 'endpoint' | 'tunnel'>;
type Credentials = Omit<SourceLogin, 'name' | 'endpoints'>;

/** Calls `use` with a client that has logged in, and closes it. Rejects with EtcdCallError. */
export function withSourceClient<Result>(
  route: SourceRoute,
  login: Credentials,
  use: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  return withSourceChannel({ route, login, isPatient: true }, (channel) => use(new EtcdClient(channel)));
}

/** Like `withSourceClient`. A call whose token has expired is repeated with a new one. */
export async function withSourceChannel<Result>(
  { route, login, isPatient }: { route: SourceRoute; login: Credentials; isPatient: boolean },
  use: (channel: EtcdChannel) => Promise<Result>,
): Promise<Result> {
  const { ca, cert, key, user, password = '' } = login;
  // With a user agent, a Synod cluster sends etcd's database as its snapshot.
  const headers: Record<string, string> = { 'user-agent': 'synod', [STANDBY_HEADER]: '1' };
  const channel = EtcdClient.openChannel({ ...route, tls: { ca, cert, key }, headers }, { ...TIMEOUTS, isPatient });
  const logIn = async () => {
    if (user === undefined) return;
    delete headers['token'];
    await new EtcdClient(channel).auth('Authenticate', pb.AuthenticateRequest.encode({ name: user, password })).then(
      (answer) => (headers['token'] = pb.AuthenticateResponse.decode(answer).token),
      (error: unknown) => (error instanceof EtcdCallError && error.code === AUTH_IS_OFF) || Promise.reject(error),
    );
  };
  const unary: EtcdChannel['unary'] = (path, request) =>
    channel.unary(path, request).catch(async (error: unknown) => {
      if (user === undefined || !(error instanceof EtcdCallError && MAY_BE_EXPIRED.has(error.code))) throw error;
      await logIn();
      return channel.unary(path, request);
    });
  try {
    await logIn();
    return await use({ unary, stream: (path, request) => channel.stream(path, request), close: () => channel.close() });
  } finally {
    channel.close();
  }
}
