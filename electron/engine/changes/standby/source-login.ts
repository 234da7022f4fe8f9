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
import { EtcdClient } from '../../hosts/etcd/client.ts';
import type { EtcdEndpoint } from '../../hosts/etcd/open-session.ts';
import { badCaError, readCertificates, readCertificatesAndKeys } from '../../state/certificates/ca-files.ts';
import { loadDuties } from '../../state/certificates/duty-secrets.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { knownClusterRecord } from '../../state/store/known-records.ts';
import { endpointOf, type StoredCluster, type StoredMember } from '../../state/store/records.ts';
import type { SourceDuty } from '../install/cluster/duties.ts';
import type { ClusterContext } from '../install/host/context.ts';

const TIMEOUTS = { callMs: 10_000, connectMs: 5000, isPatient: true };
const AUTH_IS_OFF = 9;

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

/** Calls `use` with a client that has logged in, and closes it. Rejects with EtcdCallError. */
export async function withSourceClient<Result>(
  route: Pick<EtcdEndpoint, 'endpoint' | 'tunnel'>,
  { ca, cert, key, user, password = '' }: Omit<SourceLogin, 'name' | 'endpoints'>,
  use: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  // With a user agent, a Synod cluster sends etcd's database as its snapshot.
  const headers: Record<string, string> = { 'user-agent': 'synod', [STANDBY_HEADER]: '1' };
  const client = new EtcdClient({ ...route, tls: { ca, cert, key }, headers }, TIMEOUTS);
  try {
    if (user !== undefined)
      await client.auth('Authenticate', pb.AuthenticateRequest.encode({ name: user, password })).then(
        (answer) => (headers['token'] = pb.AuthenticateResponse.decode(answer).token),
        (error: unknown) => (error instanceof EtcdCallError && error.code === AUTH_IS_OFF) || Promise.reject(error),
      );
    return await use(client);
  } finally {
    client.close();
  }
}
