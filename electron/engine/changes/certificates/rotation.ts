/**
 * Replaces a cluster's certificates, in whatever state it is. This change validates the request and completes the keys
 * on this computer. Then it runs one or two rounds (`rotation-round.ts`), each planned from the keys as they are by
 * then.
 */
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { CertificateRotationRequest } from '../../../contract/model/certificates.ts';
import { EMPTY_CLIENT_TRUST } from '../../state/certificates/client-trust.ts';
import { noAuthorityKeyError } from '../../state/certificates/cluster-keys.ts';
import { checkChainGoCompatibility } from '../../state/certificates/go-rules.ts';
import { chainExpiry, type IntermediateIssuer, hasSameRootCa, whyCannotSign } from '../../state/certificates/issuer.ts';
import { clientFacingHostNames } from '../../state/certificates/names.ts';
import { activeTlsSans } from '../../state/store/pure/pending-settings.ts';
import {
  type KeyRotationFacts,
  nextKeyRotationRound,
  type KeyRotationRound,
} from '../../state/certificates/next-round.ts';
import { supersededCaAdvice } from '../../state/certificates/pure/keys-state.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { advice, asNextStep } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { saveNodeKeys } from '../sharing/adoption/adopted-keys.ts';
import { scanHost } from '../sharing/adoption/found-on-host.ts';
import { certificateRecipientsOf, checkClocks } from '../install/cluster/certificate-hosts.ts';
import {
  type ClusterNodesFacts,
  observeNodes,
  type FileRecipients,
  reachedRecipients,
} from '../install/cluster/node-files.ts';
import { readClusterRecordStep } from '../install/cluster/phases.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { catchRefusal, previewStepsOf } from '../runner/admission.ts';
import type { Change } from '../runner/change.ts';
import { unfinishedChangeError } from '../runner/conflicts.ts';
import { runNestedChange } from '../runner/runner.ts';
import {
  quorumAfterRotationStep,
  verifyClientConnectionStep,
  describeCertificateRotation,
} from './rotation-outcome.ts';
import { type CertificateRotationProgress, certificateRotationRound, rotationRemedyKind } from './rotation-round.ts';
import type { PlannedRisk } from '../runner/risks.ts';
import { isFinishingRotation } from '../../state/certificates/key-rotation.ts';

type Order = CertificateRotationRequest & { readonly clusterId: string };

export interface CertificateRotationFacts extends ClusterNodesFacts {
  readonly keys: KeyRotationFacts;
  readonly hasCertificates: boolean;
  /** Another console has brought in a newer authority. */
  readonly isSuperseded: boolean;
  /** Certificates have expired, or the authority's key is missing. */
  readonly needsRepair: boolean;
  /** The intermediate CA that signs after the rotation, or the reason why it cannot sign. */
  readonly next?: IntermediateIssuer | FailureError | null;
}

/**
 * These refusals end the operation, before any change: `noAuthorityKey`, `rotationUnderWay`, `refused`,
 * `caCannotSign`, `wrongClock`, `noMajority`.
 */
export const certificateRotationChange: Change<Order, CertificateRotationFacts, ProvisioningDeps> = {
  name: 'rotation',
  planLater: {
    // Report an outdated console before any other refusal, because the other checks would use outdated keys.
    outline: async (deps, order) => ({
      ...certificateRotationChange.plan(order, await certificateRotationChange.observe(deps, order)),
      refusals: [],
      steps: [readClusterRecordStep],
    }),
  },
  async observe(deps, order) {
    const { clusterId } = order;
    const { dates, clock, keysOf } = deps;
    const { cluster, nodes } = observeNodes(deps, clusterId);
    const { certificates, isSuperseded } = await keysOf(clusterId).authorityHere();
    const keys = await keysOf(clusterId).condition(nodes.map(({ member }) => member));
    const hasExpired = (dates.expireAtUnixMs(clusterId) ?? Number.POSITIVE_INFINITY) < clock();
    const needsRepair = hasExpired || dates.keysState(clusterId)?.authorityKey === 'missing';
    const hasCertificates = certificates.length > 0;
    const issuer = nextIssuer({ deps, cluster }, { order, round: roundOf(order, keys), hasKey: keys.hasKey });
    const next = (await catchRefusal(issuer)) ?? (await issuer);
    return { cluster, nodes, keys, hasCertificates, isSuperseded, needsRepair, next };
  },
  plan(order, facts) {
    const { cluster, nodes, keys, needsRepair } = facts;
    const { name } = cluster;
    const progress: CertificateRotationProgress = {
      hosts: certificateRecipientsOf(nodes),
      renewed: new Set(),
      ending: 'renewed',
    };
    const isFinished =
      order.finish && !order.authority && keys.former === 'none' && keys.rotation === null && order.ca === undefined;
    const { next = null } = facts;
    const refusal = refusalOf(order, facts) ?? (next instanceof FailureError && !isFinished ? next : null);
    if (order.ca !== undefined && !(next instanceof FailureError)) progress.issuer = next;
    return {
      kind: 'certificatesRotate',
      title: titleOf(order, facts),
      cluster,
      // Allow a repair during an unfinished restore or recovery, which cannot be resumed or repeated without valid
      // certificates and the CA key.
      unfinished: needsRepair && cluster.lifecycle !== 'destroying' ? 'judged' : undefined,
      refusals: refusal ? [refusal] : [],
      risks: refusal ? [] : risksOf(order, facts),
      touches: { changes: ['nodes', 'leader'] },
      resume: { order: { kind: rotationRemedyKind(order), cluster: name } },
      lock: 'some',
      steps: isFinished || refusal ? [] : [...preparation(order, keys, progress), ...rounds(order, facts, progress)],
      outcome: (work) =>
        isFinished
          ? `Nothing to finish: the nodes of ${name} trust only one CA.`
          : describeCertificateRotation({ ...work, ...progress, before: keys }),
    };
  },
};

function titleOf({ authority, finish }: Order, { cluster: { name }, keys }: CertificateRotationFacts): string {
  if (authority) return `Replace the CA of ${name}${keys.hasKey ? '' : ' without its key'}`;
  return finish ? `Finish the CA replacement of ${name}` : `Replace the certificates of ${name}`;
}

/** The end of a rotation is a lockout, because Synod cannot know whether every client has the new files. */
function risksOf({ authority, finish }: Order, { cluster: { name }, keys }: CertificateRotationFacts): PlannedRisk[] {
  const { hasKey, validAuthority, rotation, former } = keys;
  const isOwnDropped = validAuthority !== null && (authority || rotation?.authority);
  const risks: PlannedRisk[] = [];
  if (!hasKey)
    risks.push({
      kind: 'deletion',
      subject: name,
      text: `The CA key of ${name} is not on this console. A new CA takes control of the cluster away from any console that has that key.`,
    });
  if (finish && (isOwnDropped || !hasKey || former === 'trusted' || former === 'shown'))
    risks.push({ kind: 'lockout', text: `Clients of ${name} that still use the files of the old CA will be refused.` });
  return risks;
}

function refusalOf(
  order: Order,
  { cluster, keys, hasCertificates, isSuperseded }: CertificateRotationFacts,
): FailureError | null {
  const { hasKey, rotation: begun, isExpired } = keys;
  const { name } = cluster;
  if (!hasCertificates)
    return new FailureError({
      kind: 'pendingChanges',
      message: `${name} has no certificates yet.`,
      ...asNextStep(advice('Apply its plan, which creates them.', { kind: 'applyPlan', cluster: name })),
    });
  if (isSuperseded && !order.authority)
    return new FailureError({
      kind: 'rotationUnderWay',
      message: `The nodes of ${name} trust a newer CA than this console's, and clients may have switched to it. Nothing was changed.`,
      ...asNextStep(supersededCaAdvice(name)),
    });
  if (!hasKey && !order.authority) return noAuthorityKeyError(name);
  if (!isFinishingRotation(begun) || order.finish || isExpired || keys.validAuthority === null) return null;
  return unfinishedChangeError(
    advice(
      `The replacement of the CA of ${name} was interrupted after its pause. Finish it, which refuses clients with the old files.`,
      { kind: 'finishAuthority', cluster: name },
    ),
  );
}

const roundOf = ({ authority, finish = false }: Order, keys: KeyRotationFacts) =>
  nextKeyRotationRound(keys, { authority, finish });

function preparation(order: Order, keys: KeyRotationFacts, progress: CertificateRotationProgress): ClusterStep[] {
  const { hosts } = progress;
  const { hasKey, validAuthority, former } = keys;
  const round = roundOf(order, keys);
  const isChosen = order.authority && validAuthority !== null && (round === 'newAuthority' || round === 'renew');
  const takeIssuer: ClusterStep = {
    id: 'installIntermediateCa',
    title: 'Install the intermediate CA',
    says: `let ${order.ca ?? "the cluster's own CA"} sign the certificates that clients see`,
    run: (work) => installIssuer(work, progress.issuer ?? null),
  };
  return [
    checkClocks(hosts, round === 'renew' ? validAuthority : null),
    ...(isChosen ? [refuseMinority(hosts)] : []),
    ...(!hasKey || former !== 'none' ? [fetchNodeKeys(hosts)] : []),
    ...(order.ca === undefined ? [] : [takeIssuer]),
    ...(hasKey ? [] : [addOwnAuthority(hosts)]),
  ];
}

function rounds(
  order: Order,
  { cluster, keys }: CertificateRotationFacts,
  progress: CertificateRotationProgress,
): ClusterStep[] {
  const { hasKey } = keys;
  // When a lost CA key is being replaced, this console's CA is already the new CA.
  const wanted = { authority: order.authority && hasKey, finish: order.finish ?? false };
  const round = { ...order, wanted, progress };
  const first: ClusterStep = {
    id: 'replaceCertificates',
    title: 'Replace the certificates',
    says: hasKey ? previewStepsOf(certificateRotationRound.plan(round, { cluster, keys })) : afterLostKey(order),
    run: (work) => runNestedChange(work, certificateRotationRound, { order: round, consent: work.consent }),
  };
  const second = {
    ...first,
    title: 'Replace the CA after a renewal',
    says: nextKeyRotationRound(keys, wanted) === 'renew' ? 'replace the CA' : [],
    applies: () => progress.ending === 'renewed',
  };
  return [
    first,
    ...(wanted.authority ? [second] : []),
    verifyClientConnectionStep(progress),
    quorumAfterRotationStep(progress),
  ];
}

/** The round cannot be planned yet, because it depends on the certificates that the steps before it fetch. */
function afterLostKey({ finish }: Order): string[] {
  const rest = 'install new keys and certificates on the nodes';
  return [
    'distribute the new CA to the nodes',
    finish
      ? `${rest}, and make the nodes trust only the new CA`
      : `${rest}, if their current certificates are no longer usable`,
  ];
}

/**
 * Requires a majority of the hosts, or another console could create a second CA on the others. That risk is accepted
 * only as a last resort.
 */
const refuseMinority = (hosts: FileRecipients): ClusterStep => ({
  id: 'checkMostHosts',
  title: 'Check that most hosts respond',
  effect: 'none',
  run({ cluster }) {
    if (isMajority(reachedRecipients(hosts).length, hosts.all.length)) return;
    const away = formatList([...hosts.leftOut.keys()].map(({ host }) => host.name));
    throw new FailureError({
      kind: 'noMajority',
      message: `A new CA needs a majority of the hosts of ${cluster.name}. Not reached: ${away}. Nothing was changed.`,
      nextStep: 'Make the hosts reachable again. Until then, the certificates can be renewed without a new CA.',
      remedies: [{ kind: 'rotateCertificates', cluster: cluster.name }],
    });
  },
});

/**
 * Fetches the nodes' certificates that the adoption could not read. Clients of a lost CA work only while the nodes
 * present that CA's certificates, which cannot be reissued.
 */
const fetchNodeKeys = (hosts: FileRecipients): ClusterStep => ({
  id: 'fetchCertificates',
  title: "Fetch the nodes' certificates",
  async run({ deps, cluster, run }) {
    const keys = deps.keysOf(cluster.clusterId);
    for (const { member, host } of reachedRecipients(hosts)) {
      if ((await keys.known(member, activeTlsSans(cluster))) !== null) continue;
      const found = await scanHost(deps, host, { withKeys: true, signal: run.signal });
      const nodes = found.flatMap((one) => one.nodes).filter(({ nodeId }) => nodeId === member.nodeId);
      await saveNodeKeys(keys.dir, nodes);
    }
  },
});

const addOwnAuthority = ({ all }: FileRecipients): ClusterStep => ({
  id: 'replaceLostCa',
  title: 'Create a CA to replace the lost CA',
  says: 'create a CA on this computer',
  async run({ deps, cluster }) {
    const keys = deps.keysOf(cluster.clusterId);
    await keys.noteLeftOut(all.map(({ member }) => member.nodeId));
    await keys.addOwnAuthority();
  },
});

interface Asked {
  readonly order: Pick<CertificateRotationRequest, 'authority' | 'ca'>;
  readonly round: KeyRotationRound;
  readonly hasKey: boolean;
}

/**
 * Returns the intermediate CA that signs after a rotation, and checks that the request can install it. null: the
 * cluster's own CA. Changes nothing. Throws FailureError `notFound`, `badCa`, `caCannotSign`, `refused`.
 */
async function nextIssuer(
  { deps, cluster }: { deps: ClusterContext; cluster: StoredCluster },
  asked: Asked,
): Promise<IntermediateIssuer | null> {
  const { ca } = asked.order;
  const keys = deps.keysOf(cluster.clusterId);
  const nowUnixMs = deps.clock();
  const present = await keys.issuers.last();
  const wanted = ca === undefined ? present : ca === null ? null : deps.cas.get(ca);
  const hasExpired = present !== null && chainExpiry(present) <= nowUnixMs;
  if (!hasSameRootCa(present, wanted)) refuseOtherRoot(cluster.name, { ...asked, hasExpired });
  if (wanted === null) return null;
  // Check only a new intermediate, because the renewals of a cluster that already uses one must always work.
  if (wanted.chain.join() !== present?.chain.join()) checkChainGoCompatibility(wanted.chain);
  // Replacing the cluster's own CA does not need the intermediate's key. The nodes then keep the certificates that the
  // intermediate has signed.
  const isKept = wanted.key === null && !hasExpired && (asked.round !== 'renew' || asked.order.authority);
  const hosts = deps.store
    .listMembers(cluster.clusterId)
    .flatMap((member) => clientFacingHostNames(member, activeTlsSans(cluster)));
  const failure = isKept ? null : await whyCannotSign(wanted, { hosts, cluster: cluster.name, nowUnixMs });
  if (failure !== null) throw failure;
  return wanted;
}

function refuseOtherRoot(cluster: string, { order, round, hasKey, hasExpired }: Asked & { hasExpired: boolean }): void {
  if (order.authority && (hasExpired || (hasKey && round === 'newAuthority'))) return;
  throw new FailureError({
    kind: 'refused',
    message: `The clients of ${cluster} would have to trust another root. Nothing was changed.`,
    nextStep: order.authority
      ? 'First finish the replacement that is in progress, or renew certificates that have expired. Then run this again.'
      : 'Introduce the new root together with a new CA, in stages, so that clients have time to switch.',
    remedies: [
      order.authority
        ? { kind: round === 'renew' ? 'rotateCertificates' : 'finishAuthority', cluster }
        : { kind: order.ca ? 'replaceRoot' : 'useOwnCa', cluster, ca: order.ca ?? undefined },
    ],
  });
}

/**
 * The new intermediate signs immediately if the previous one has the same root or has expired. Otherwise it takes
 * effect together with the new CA.
 */
async function installIssuer({ deps, cluster }: ClusterStepContext, issuer: IntermediateIssuer | null): Promise<void> {
  const { store, keysOf, clock } = deps;
  const stored = store.cluster(cluster.clusterId);
  if (issuer !== null && stored.trust === undefined) store.putCluster({ ...stored, trust: EMPTY_CLIENT_TRUST });
  await keysOf(cluster.clusterId).issuers.replace(issuer, (present) => chainExpiry(present) <= clock());
}
