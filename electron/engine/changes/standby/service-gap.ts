/** Compares a standby's copy of the service with its source's, as this console has them. Changes nothing. */
import { readFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import {
  type ServicePart,
  servicePartSchema,
} from '../../../../cluster-node/shared/contract/clients/service-summary.ts';
import { isStandbyStage, outdatedServiceIn } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { isCertificateRevoked } from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import { servicePartsOf } from '../../../../cluster-node/shared/contract/services/service.ts';
import { type ClusterStatus, standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import { noAuthorityKeyError } from '../../state/certificates/cluster-keys.ts';
import { hasSameRootCa } from '../../state/certificates/issuer.ts';
import { readTlsKeyMetadata } from '../../state/certificates/key-notes.ts';
import { authoritiesOf, type ClusterAuthorities } from '../../state/certificates/shared-authority.ts';
import { isDueForRenewal, isSignedBy } from '../../state/certificates/validity.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { knownClusterRecord } from '../../state/store/known-records.ts';
import { sourceOf } from '../../state/store/pure/pairs.ts';
import { withoutPendingSettings } from '../../state/store/pure/pending-settings.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { NO_DUTIES, storedDuties, type WantedDuties } from '../install/cluster/duties.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { sourceAddressesOf } from './source-login.ts';

interface Side {
  readonly cluster: StoredCluster;
  readonly authorities: ClusterAuthorities;
  readonly duties: WantedDuties;
}

export interface ServiceGap {
  readonly standby: Side;
  /** With the settings that its nodes have or are getting. */
  readonly source: Side;
  /** The parts that differ in this console's copies, or that the standby's nodes lack. */
  readonly parts: readonly ServicePart[];
  /** The standby's folder of keys is not the source's, although its nodes may trust the same CAs. */
  readonly lacksKeys: boolean;
  readonly lacksRevocations: boolean;
  /** How the standby should reach its source. `needsCertificate`: its certificate is from an older CA, or ends soon. */
  readonly login: ReturnType<typeof sourceAddressesOf> & {
    ca: string;
    recordSequence: number;
    needsCertificate: boolean;
  };
  /** Its `login` is outdated, or a node has not received the stored duties. */
  readonly lacksDuties: boolean;
  /** Why this console cannot close the gap. */
  readonly obstacle: FailureError | null;
}

/** The id of the Synod cluster that this one follows. Its nodes know best, because they decide a promotion. */
export function followedClusterId(status: ClusterStatus): string | undefined {
  const report = standbyReportOf(status);
  const isStandby = report ? isStandbyStage(report.stage) : sourceOf(status.cluster) !== undefined;
  return isStandby ? status.cluster.duties?.standby?.clusterId : undefined;
}

export const reportedOutdatedParts = ({ members }: ClusterStatus) =>
  outdatedServiceIn(members.map(({ sample }) => sample?.serving));

/** null: there is no gap, or this console cannot tell, because it lacks the source or has an older copy than the standby. */
export async function findServiceGap(deps: ClusterContext, standbyId: string): Promise<ServiceGap | null> {
  const { store, nodes, keysOf, clock } = deps;
  const status = nodes.status(standbyId);
  const stored = store.getCluster(followedClusterId(status) ?? '');
  const cluster = store.cluster(standbyId);
  const present = cluster.duties?.standby;
  if (stored === null || present === undefined || stored.lifecycle === 'destroying') return null;
  const recordSequence = knownClusterRecord(store, stored.clusterId)?.sequence ?? 0;
  if (recordSequence < (present.recordSequence ?? 0)) return null;
  const source = await sideOf(deps, withoutPendingSettings(stored));
  const standby = await sideOf(deps, cluster);
  const [wanted, own] = [partsOf(source, source.cluster), partsOf(standby, cluster.lastApplied ?? cluster)];
  // An earlier copy may have stored what it has not delivered. Nodes that cannot reach the source do not notice that.
  const { leftOut } = readTlsKeyMetadata(keysOf(standbyId).dir);
  const lacksFiles = status.members.some(({ nodeId, fresh }) => fresh && leftOut.includes(nodeId));
  const hasOlderDuties = status.members.some(
    ({ sample }) => sample && sample.dutiesRevision < (cluster.duties?.revision ?? 0),
  );
  const reported = new Set([...reportedOutdatedParts(status), ...(lacksFiles ? ['authorities'] : [])]);
  const { trusted, signer, next } = source.authorities;
  const ageOf = (certificate = '') => trusted.findIndex((one) => certificate !== '' && isSignedBy(certificate, one));
  const login = {
    ...sourceAddressesOf(store.listMembers(stored.clusterId)),
    ca: await readFile(keysOf(stored.clusterId).access().ca, 'utf8'),
    recordSequence,
    needsCertificate:
      ageOf(present.cert) < ageOf((next?.isHandedOut ? next.pair : signer)?.certificate) ||
      present.cert === undefined ||
      isDueForRenewal(present.cert, clock()),
  };
  const gap = {
    parts: servicePartSchema.options.filter((part) => wanted[part] !== own[part] || reported.has(part)),
    lacksKeys: signer !== null && !isDeepStrictEqual(source.authorities, standby.authorities),
    lacksRevocations: missingRevocations(cluster, stored).length > 0,
    lacksDuties:
      hasOlderDuties ||
      login.needsCertificate ||
      present.recordSequence === undefined ||
      !isDeepStrictEqual(
        [login.endpoints, login.formerAddresses, login.ca],
        [present.endpoints, present.formerAddresses ?? [], present.ca],
      ),
  };
  if (gap.parts.length === 0 && !gap.lacksKeys && !gap.lacksRevocations && !gap.lacksDuties) return null;
  return { ...gap, standby, source, login, obstacle: obstacleTo(standby, source) };
}

export function missingRevocations({ trust }: StoredCluster, source: StoredCluster) {
  const isKnown = ({ serial, issuer }: { serial: string; issuer: string | null }) =>
    isCertificateRevoked(trust?.revoked ?? [], { serialNumber: serial, issuer });
  return (source.trust?.revoked ?? []).filter((one) => !isKnown(one));
}

async function sideOf(deps: ClusterContext, cluster: StoredCluster): Promise<Side> {
  const authorities = await authoritiesOf(deps.keysOf(cluster.clusterId));
  return { cluster, authorities, duties: (await storedDuties(deps, cluster.clusterId)) ?? NO_DUTIES };
}

function partsOf({ cluster, authorities, duties }: Side, { settings = {} }: Pick<StoredCluster, 'settings'>) {
  const cas = { authorities: [...authorities.trusted], issuer: authorities.issuer?.chain };
  return servicePartsOf(
    { ...cas, clientCas: cluster.trust?.clientCas ?? [], settings, duties: cluster.duties },
    duties.secrets,
  );
}

function obstacleTo(standby: Side, { cluster: { name }, authorities: { signer, issuer } }: Side): FailureError | null {
  if (signer === null) return noAuthorityKeyError(name);
  if (issuer?.key !== null || hasSameRootCa(issuer, standby.authorities.issuer)) return null;
  return new FailureError({
    kind: 'caCannotSign',
    message: `This console does not have the key of the intermediate CA of ${name}.`,
    nextStep: 'Export the CA key on the console that has it, and import that file here.',
    remedies: [{ kind: 'exportKeys', cluster: name }, { kind: 'importKeys' }],
  });
}
