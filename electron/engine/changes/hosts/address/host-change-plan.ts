/** Evaluates a change to a host: reasons to refuse it, clusters to update, and warnings for the operator. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { clientAddressOf } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostChangePreview } from '../../../../contract/changes/host-change.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { Failure } from '../../../../contract/model/model.ts';
import { duplicateHostsOf } from '../../../hosts/registry/duplicate-host.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { blockingReseedAdvice } from '../../../monitoring/status/unfinished.ts';
import { noAuthorityKeyError } from '../../../state/certificates/cluster-keys.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import {
  type Advice,
  advice,
  failureAsAdvice,
  joinAdvice,
  remediesOf,
  adviceText,
} from '../../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../../state/store/records.ts';
import { consentOf, needsEveryVoter, restartRisks } from '../../runner/consent.ts';
import { type HostMove, hostMoveTitle } from './host-move.ts';
import { homeFolderChangeRefusals, homeFolderChangeWarnings, type HomeFolderChange } from './other-home.ts';
import { settingRisks } from '../../install/cluster/new-settings.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';

/** A cluster that has a node on the host. */
export interface HostedCluster {
  readonly cluster: StoredCluster;
  readonly status: ClusterStatus;
  readonly conflicts: readonly Advice[];
  /** This console has the cluster's CA key. */
  readonly hasKey: boolean;
  readonly unsignable: readonly Advice[];
  /** New addresses need an apply, which would downgrade the cluster. */
  readonly tooOld?: readonly Advice[];
  /** Names of the cluster's other hosts that do not answer. */
  readonly away: readonly string[];
  /** Ids of the nodes that were stopped on purpose. */
  readonly stopped: ReadonlySet<string>;
  /** `ofSettings` counts only if the change applies the cluster's plan. */
  readonly lockouts?: Readonly<Record<'ofAddress' | 'ofSettings', readonly Risk[]>>;
}

/** `unfit`: why the host's nodes cannot use the requested addresses. */
export type LoginAttempt =
  | {
      readonly facts: Pick<GatheredHostFacts['facts'], 'privilege'>;
      readonly unfit: readonly Advice[];
      /** Missing: the home folder is the same, or no node is installed in it. */
      readonly otherHome?: HomeFolderChange | undefined;
    }
  | { readonly failure: Failure };

export interface HostChangeFacts extends HostMove {
  /** The host's nodes. */
  readonly carried: readonly StoredMember[];
  readonly clusters: readonly HostedCluster[];
  readonly login: LoginAttempt;
  /** The rest of the fleet. */
  readonly others: readonly StoredHost[];
}

/** Why a cluster cannot be fully updated for the host change. */
interface Behind {
  /** true: the cluster is not changed now. false: only hosts that do not answer are left out. */
  readonly waits: boolean;
  /** null: the cluster needs no later update either. */
  readonly why: Advice | null;
}

export function judgeHostChange(facts: HostChangeFacts): Omit<HostChangePreview, 'runs'> {
  const { before, wanted, clusters, moves, others } = facts;
  const refusals = hostChangeRefusals(facts);
  const following = clusters.filter((one) => !pendingClusterUpdate(facts, one)?.waits);
  const restarting = moves ? clusters : [];
  const applied = moves || homeFolderChangeIn(facts)?.hasNodes ? following : [];
  const outages = applied.flatMap(({ status }) => restartRisks(status));
  const risks = [
    ...outages,
    ...restarting.flatMap(({ lockouts }) => lockouts?.ofAddress ?? []),
    ...applied.flatMap(({ cluster, lockouts }) => [...settingRisks(cluster), ...(lockouts?.ofSettings ?? [])]),
  ];
  const [was, is] = [before, wanted].map((host) => clientAddressOf(nodeAddressesOf(host)));
  const otherHome = refusals.length === 0 && homeFolderChangeIn(facts);
  const warnings = [
    ...(otherHome
      ? homeFolderChangeWarnings(
          otherHome,
          wanted,
          clusters.map(({ cluster }) => cluster),
        )
      : []),
    ...(refusals.length === 0 ? duplicateHostsOf(wanted, others).map((other) => describeStale(other, wanted)) : []),
    ...clusters.flatMap((one) => pendingClusterUpdate(facts, one)?.why ?? []),
    ...restarting.flatMap(describeStopped),
    ...risks,
    ...(was === is ? [] : restarting).map(({ cluster: { name } }) =>
      advice(`Clients of ${name} that use ${was} need the new address.`, { kind: 'showAccess', cluster: name }),
    ),
  ];
  return {
    title: hostMoveTitle(facts),
    warnings: warnings.map(adviceText),
    refusals: refusals.map(adviceText),
    ...remediesOf(refusals.length > 0 ? refusals : warnings),
    risks,
    stopsWrites: outages.length > 0,
    restartsNodes: moves && following.length > 0,
    consents: restarting.map(({ status }) => consentOf(status, { outage: needsEveryVoter(status) })),
  };
}

export function homeFolderChangeIn({ login }: Pick<HostChangeFacts, 'login'>): HomeFolderChange | undefined {
  return 'failure' in login ? undefined : login.otherHome;
}

export function hostChangeRefusals(facts: HostChangeFacts): Advice[] {
  const { clusters, moves } = facts;
  return [
    ...clusters.flatMap(({ conflicts }) => conflicts),
    ...(moves ? clusters : []).flatMap(({ cluster, hasKey, unsignable }) =>
      hasKey ? unsignable : describeNoKey(cluster),
    ),
    ...(moves ? clusters : []).flatMap(({ tooOld = [] }) => tooOld),
    ...refusalsOfLogin(facts),
  ];
}

function refusalsOfLogin({ before, wanted, clusters, login }: HostChangeFacts): Advice[] {
  if ('failure' in login) {
    const why = failureAsAdvice(login.failure);
    const named = adviceText(why).includes(wanted.address) ? [] : [`${describeLogin(wanted)}:`];
    const trust = advice('To trust the host key, specify its fingerprint when you change the host.', {
      kind: 'trustHostKey',
    });
    return [joinAdvice([...named, why, ...(login.failure.kind === 'hostKeyUnknown' ? [trust] : [])])];
  }
  const { privilege } = login.facts;
  const places = new Set(clusters.map(({ cluster }) => cluster.place));
  const refusals = [
    ...login.unfit,
    ...(login.otherHome ? homeFolderChangeRefusals(login.otherHome, { before, wanted }) : []),
  ];
  if (places.has('system') && privilege === 'none')
    refusals.push(
      `${wanted.user} cannot become root on ${before.name}, where nodes are installed in system directories.`,
    );
  return refusals;
}

/** null: the cluster can be fully updated now. */
export function pendingClusterUpdate(
  facts: HostChangeFacts,
  { cluster, status, hasKey, away }: HostedCluster,
): Behind | null {
  const { before, wanted, moves } = facts;
  const { name } = cluster;
  // A host can be changed before an upgrade and during an unfinished restore or recovery, which may need the host at its new address.
  const obstacle = status.upgrade ? failureAsAdvice(status.upgrade) : blockingReseedAdvice(status);
  if (obstacle !== null) return { waits: true, why: joinAdvice([`${name} cannot be updated yet.`, obstacle]) };
  if (!moves && !hasKey) {
    const kept = `The hosts of ${name} keep their old record of ${before.name}, so other consoles will not see this change.`;
    return { waits: true, why: joinAdvice([kept, describeNoKey(cluster)]) };
  }
  if (away.length === 0) return null;
  const waits = !isMajority(status.members.length - away.length, status.members.length);
  if (!moves && !homeFolderChangeIn(facts)?.hasNodes) {
    if (!waits) return null;
    // A change of only the key file needs no update, because the record names no key file. Moving that file locks this
    // console out of all hosts at once.
    if (isDeepStrictEqual({ ...wanted, auth: before.auth }, before)) return { waits, why: null };
  }
  const they = `${formatList(away)} ${away.length === 1 ? 'does' : 'do'} not respond`;
  const ifMoved =
    away.length === 1
      ? 'If it has moved, change its address too. Otherwise bring it back and apply the plan'
      : 'If they have moved, change their addresses too. Otherwise bring them back and apply the plan';
  const what = moves ? ifMoved : 'Change the login or restore the connection there too, then apply the plan';
  const who = waits ? `The nodes of ${name} cannot be updated yet` : `Not all nodes of ${name} can be updated yet`;
  return { waits, why: advice(`${who}: ${they}. ${what}.`, { kind: 'applyPlan', cluster: name }) };
}

function describeStopped({ cluster: { name }, status, stopped }: HostedCluster): Advice[] {
  const down = status.members.filter((member) => stopped.has(member.nodeId) && member.alive !== true);
  const isNeeded = status.voters.length - down.length === status.quorumSize;
  const held = 'Start it first: until then no other node can be restarted, and the change stays unfinished.';
  return down.map(({ name: node }) =>
    joinAdvice([
      `${node} of ${name} was stopped, and this change does not start it.`,
      ...(isNeeded ? [advice(held, { kind: 'startNode', cluster: name, node })] : []),
    ]),
  );
}

function describeStale(other: StoredHost, { name, address }: StoredHost): string {
  return `${other.name} is also registered at ${address}, where ${name} responds. Change the address of ${other.name} next.`;
}

export function describeLogin({ user, address, port }: StoredHost): string {
  return `${user}@${address}, port ${port}`;
}

function describeNoKey({ name }: StoredCluster): Advice {
  return failureAsAdvice(failureOf(noAuthorityKeyError(name)));
}
