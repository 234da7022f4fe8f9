/**
 * Copies a source's service to its standby. This restarts no node and needs no quorum. It only saves new settings,
 * which take effect with an apply.
 */
import { isDeepStrictEqual } from 'node:util';
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import { formatServiceParts } from '../../../../cluster-node/shared/contract/clients/service-summary.ts';
import { withServiceDuties, withServiceSettings } from '../../../../cluster-node/shared/contract/services/service.ts';
import { STANDBY_KEY_SECRET_NAME } from '../../../../cluster-node/shared/contract/services/standby.ts';
import { issueCertificate, type KeyPair, userLeafRequest } from '../../state/certificates/certificates.ts';
import { deleteRevokedCertificates } from '../../state/certificates/client-files.ts';
import { discardNodeCertificates, takeAuthorities } from '../../state/certificates/shared-authority.ts';
import { withPendingSettings } from '../../state/store/pure/pending-settings.ts';
import { certificateRecipientsOf, installCertificates } from '../install/cluster/certificate-hosts.ts';
import { planDuties, type WantedDuties, withFormerSerials } from '../install/cluster/duties.ts';
import { type ClusterNodesFacts, describeSkippedNodes, observeNodes } from '../install/cluster/node-files.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { Change } from '../runner/change.ts';
import { missingRevocations, type ServiceGap } from './service-gap.ts';

interface Facts extends ClusterNodesFacts {
  /** A new certificate with which the standby calls its source. null: the present one stays. */
  readonly credentials: KeyPair | null;
}

/** What a standby lacks, such as "CA and backup settings". */
export function describeServiceGap({ parts, lacksKeys, lacksRevocations }: ServiceGap): string {
  if (parts.length > 0) return formatServiceParts(parts);
  return lacksRevocations ? 'revocations' : lacksKeys ? 'CA keys' : 'endpoints and credentials';
}

export const copyServiceChange: Change<ServiceGap, Facts, ProvisioningDeps> = {
  name: 'copyService',
  async observe(deps, { standby, source, login, obstacle }) {
    const needsCredentials = login.needsCertificate && obstacle === null;
    const authority = needsCredentials ? await deps.keysOf(source.cluster.clusterId).clientsAuthority() : null;
    const credentials = authority && (await issueCertificate(authority, userLeafRequest(CONSOLE_USER), deps.clock()));
    return { ...observeNodes(deps, standby.cluster.clusterId), credentials };
  },
  plan(gap, facts) {
    const { standby, source, obstacle } = gap;
    const title = `Copy the ${describeServiceGap(gap)} of ${source.cluster.name} to ${facts.cluster.name}`;
    const hosts = certificateRecipientsOf(facts.nodes);
    const ofCertificates = certificateSteps(gap, hosts);
    const lacking = ofCertificates.length > 0 ? facts.nodes.map(({ member }) => member.nodeId) : [];
    const duties = planDuties(
      { ...facts, present: standby.duties },
      { title, edit: (present) => dutiesOf(present, gap, facts), outcome: () => 'Done.' },
    );
    return {
      ...duties,
      refusals: obstacle ? [obstacle] : [],
      touches: { changes: ['nodes'] },
      steps: [storeService(gap, lacking), ...ofCertificates, ...duties.steps],
      outcome: async (work) => (hosts.leftOut.size > 0 ? describeSkippedNodes(hosts).join(' ') : duties.outcome(work)),
    };
  },
};

function dutiesOf(present: WantedDuties, { source, login }: ServiceGap, { credentials }: Facts): WantedDuties {
  const { duties, secrets } = withServiceDuties(present, source.duties);
  const { needsCertificate: _, ...reach } = login;
  const cert = credentials?.certificate ?? duties.standby?.cert;
  return {
    duties: {
      ...duties,
      standby: duties.standby && withFormerSerials({ ...duties.standby, ...reach, cert }, duties.standby),
    },
    secrets: { ...secrets, ...(credentials && { [STANDBY_KEY_SECRET_NAME]: credentials.key }) },
  };
}

/** `lacking`: the nodes that need new files. */
const storeService = ({ source }: ServiceGap, lacking: readonly string[]): ClusterStep => ({
  id: 'storeService',
  title: "Store the source's settings, client CAs and revocations",
  async run({ deps: { store, keysOf }, cluster: { clusterId } }) {
    // From here on the console's copies are equal, so only this note shows an interrupted copy.
    if (lacking.length > 0) await keysOf(clusterId).noteLeftOut(lacking);
    const own = store.cluster(clusterId);
    const { heartbeatMs, electionTimeoutMs } = own;
    const settings = withServiceSettings(own.settings, source.cluster.settings);
    // A revocation is never undone, whichever side has made it.
    const revoked = [...(own.trust?.revoked ?? []), ...missingRevocations(own, source.cluster)];
    const trust = (own.trust ?? source.cluster.trust) && { clientCas: source.cluster.trust?.clientCas ?? [], revoked };
    store.putCluster({ ...withPendingSettings(own, { heartbeatMs, electionTimeoutMs, settings }), trust });
    await deleteRevokedCertificates(keysOf(clusterId).dir, revoked);
  },
});

/** If a CA is dropped, the nodes pass through the stages of a rotation, so that they keep accepting each other. */
function certificateSteps(gap: ServiceGap, hosts: ReturnType<typeof certificateRecipientsOf>): ClusterStep[] {
  const { parts, lacksKeys, lacksRevocations, source, standby } = gap;
  const { signer, trusted, issuer } = source.authorities;
  const isOutdated = parts.includes('authorities') || parts.includes('clientCas');
  if (signer === null || !(lacksKeys || lacksRevocations || isOutdated)) return [];
  const dropped = standby.authorities.trusted.filter((one) => !trusted.includes(one));
  const addsCa = trusted.some((one) => !standby.authorities.trusted.includes(one));
  const onKeys = (
    title: string,
    run: (keys: ReturnType<ProvisioningDeps['keysOf']>, work: ClusterStepContext) => unknown,
  ): ClusterStep => ({
    id: 'changeKeys',
    title,
    run: (work) => run(work.deps.keysOf(work.cluster.clusterId), work),
  });
  const take = (kept: readonly string[]) =>
    onKeys("Take the source's CAs", async (keys, { deps, cluster }) => {
      await takeAuthorities(keys, { ...source.authorities, signer, trusted: [...kept, ...trusted] });
      if (kept.length > 0) await deps.audit.vouch(cluster.clusterId);
    });
  const install = (stage: string) => installCertificates(hosts, { stage, says: stage.toLowerCase(), renews: 'none' });
  const discard = onKeys("Discard the nodes' certificates", async (keys, { claim }) => {
    // The hosts will soon trust no record that the old CA has signed.
    await claim.recordProgress();
    await discardNodeCertificates(
      keys,
      hosts.all.map(({ member }) => member.nodeId),
    );
  });
  const noteLeftOut = onKeys('Note the nodes that were left out', (keys) =>
    keys.noteLeftOut([...hosts.leftOut.keys()].map(({ member }) => member.nodeId)),
  );
  const hasNewIssuer = !isDeepStrictEqual(issuer?.chain, standby.authorities.issuer?.chain);
  const stages = [take(dropped), ...(addsCa ? [install('Trust both CAs')] : []), discard, install('New certificates')];
  return [
    ...(dropped.length > 0 ? [...stages, take([])] : [take([]), ...(hasNewIssuer ? [discard] : [])]),
    install('Trust as the source does'),
    noteLeftOut,
  ];
}
