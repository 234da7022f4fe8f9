/**
 * Changes a host's settings. The new login is tested first and must reach the same machine. Then each cluster with a
 * node on the host is updated by a separate change. `host-change-plan.ts` evaluates the facts that are read here.
 */
import { isDeepStrictEqual } from 'node:util';
import type { LimitFunction } from 'p-limit';
import type { HostChange, HostChangePreview, HostChangeResult } from '../../../../contract/changes/host-change.ts';
import { hasNetworkOverrides, nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { Operation } from '../../../../contract/model/model.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import { isBlockedByAttempt } from '../../../monitoring/status/unfinished-order.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { type Advice, advice, adviceText, remediesOf } from '../../../state/failures/pure/advice.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import {
  withNewAddresses,
  type StoredCluster,
  type StoredHost,
  type StoredMember,
} from '../../../state/store/records.ts';
import {
  type ClusterApplyFacts,
  type ClusterApplyOptions,
  readClusterApplyFacts,
  planApply,
} from '../../clusters/provisioning.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { signingRefusalsForMove } from '../../install/cluster/planned-cas.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { stepNameOnHost } from '../../install/host/host-apply.ts';
import { addressFindings } from '../../install/plan/address-fitness.ts';
import { objectionsToHost } from '../../install/plan/fitness.ts';
import { type ChangeCall, previewStepsOf } from '../../runner/admission.ts';
import {
  type ChangeCaller,
  type Change,
  sharedStepValue,
  type ReadOnlyChangeContext,
  type ChangeStepContext,
} from '../../runner/change.ts';
import { conflictRefusals, refuseIfConflicting } from '../../runner/conflicts.ts';
import { refuseOutdatedConsent } from '../../runner/consent.ts';
import { oldConsoleRefusals } from '../../runner/downgrade.ts';
import { withPartialProgress } from '../../runner/outcomes.ts';
import { beginChange } from '../../runner/runner.ts';
import { nodesStoppedOnPurpose } from '../../runner/stopped-nodes.ts';
import {
  pendingClusterUpdate,
  type HostedCluster,
  type HostChangeFacts,
  judgeHostChange,
  homeFolderChangeIn,
  hostChangeRefusals,
  describeLogin,
  type LoginAttempt,
} from './host-change-plan.ts';
import { hostMovePreviewLines, type HostMove, hostMoveOf, portConflicts, hostMoveTitle } from './host-move.ts';
import type { HomeFolderChange } from './other-home.ts';
import type { ChangeCalls } from '../../runner/change-calls.ts';
import { addressLockouts, dropsClientAddress } from './address-lockouts.ts';
import { findPendingSettingLockouts } from '../../install/cluster/setting-lockouts.ts';

export interface HostChangeDeps extends ProvisioningDeps {
  /** Host changes run one at a time, because each must see the operations that the previous change started. */
  readonly hostChanges: LimitFunction;
  /** Why peers would be unable to reach the host's nodes at the requested address. */
  readonly closedPathsTo: (wanted: StoredHost, gathered: GatheredHostFacts) => Promise<string[]>;
}

type Reader = ReadOnlyChangeContext<HostChangeDeps>;

interface Order {
  readonly change: HostChange;
  /** The calling operation, and the cluster whose lock it holds. */
  readonly whole?: { readonly clusterId: string | undefined; readonly asPart: ChangeCaller } | undefined;
  readonly onFollowed?: (followed: Followed) => void;
}

/** The operations that update the host's clusters, and why other clusters are not updated yet. */
interface Followed {
  readonly operations: Operation[];
  readonly waiting: Advice[];
}

interface Facts extends HostChangeFacts {
  readonly clusters: readonly (HostedCluster & { readonly stored: ClusterApplyFacts })[];
}

interface FollowOrder extends Pick<ClusterApplyOptions, 'says'> {
  readonly clusterId: string;
  readonly title: string;
  /** The addresses or paths of the cluster's node have changed. */
  readonly moves: boolean;
}

/** New addresses need an apply, which replaces certificates and tells all nodes. So does a new home folder. Otherwise only the record changes. */
export const propagateHostChange: Change<FollowOrder, ClusterApplyFacts, ProvisioningDeps> = {
  name: 'followHost',
  observe: (deps, { clusterId }) => readClusterApplyFacts(deps, clusterId),
  plan({ title, moves, says }, facts) {
    if (moves) return planApply({ title, says, follows: true }, facts);
    return {
      kind: 'clusterCreate',
      title,
      cluster: facts.before,
      lock: 'majority',
      // Taking the lock writes the record.
      steps: [
        {
          id: 'writeRecord',
          title: 'Write the record',
          says: "write the change to the record on the cluster's hosts",
          run: () => undefined,
        },
      ],
      outcome: () => `The hosts of ${facts.before.name} have recorded the change.`,
    };
  },
};

/** Reserves no host, because a host that is rebooting may come back at another address. */
const hostChange: Change<Order, Facts, HostChangeDeps, null> = {
  name: 'hostChange',
  observe,
  plan(order, facts) {
    const { wanted, clusters } = facts;
    const row = stepNameOnHost(wanted, 'Store the settings');
    const done = `The new settings of ${wanted.name} are stored.`;
    const nextAction = advice(
      'Apply the plan of each cluster on this host.',
      ...clusters.map(({ cluster }) => ({ kind: 'applyPlan', cluster: cluster.name }) as const),
    );
    const sayFollowing = ({ cluster, stored }: Facts['clusters'][number]) =>
      previewStepsOf(propagateHostChange.plan(followOrder(facts, cluster), stored)).map(
        (line) => `${cluster.name}: ${line}`,
      );
    return {
      kind: 'hostFix',
      audit: { kind: 'hostChange' },
      cluster: null,
      lock: 'ignore',
      title: hostMoveTitle(facts),
      refusals: hostChangeRefusals(facts),
      risks: judgeHostChange(facts).risks ?? [],
      steps: [
        {
          id: 'storeHost',
          title: row.step,
          effect: 'none',
          says: `log in as ${describeLogin(wanted)}, and use the host key to verify that it is the same machine`,
          rows: [row],
          run: ({ deps, run }) => run.step(row, () => storeHost(deps, order, facts)),
        },
        {
          id: 'updateClusters',
          title: 'Let the clusters follow',
          effect: 'none',
          says: clusters.filter((one) => !pendingClusterUpdate(facts, one)?.waits).flatMap(sayFollowing),
          run: (work) =>
            beginFollowing(work, order, facts).then(order.onFollowed, (error: unknown) =>
              Promise.reject(withPartialProgress(error, done, nextAction)),
            ),
        },
      ],
      outcome: () => done,
    };
  },
};

export const hostChangeCalls: ChangeCalls<HostChange, HostChangeDeps, HostChangePreview, HostChangeResult> = {
  async preview(deps, change) {
    const facts = await observe(deps, { change });
    return { ...judgeHostChange(facts), runs: previewStepsOf(hostChange.plan({ change }, facts)) };
  },
  async begin(deps, request) {
    const { operations, waiting } = await beginHostChange(deps, request);
    return {
      host: deps.hostView(request.order.hostId),
      operationIds: operations.map(({ operationId }) => operationId),
      waiting: waiting.map(adviceText),
      ...remediesOf(waiting),
    };
  },
};

/** Returns once the host is stored. Throws FailureError `refused` with all reasons, `consentOutdated` and `busy`. */
export function beginHostChange(
  deps: HostChangeDeps,
  { order: change, risks, why = null }: ChangeCall<HostChange>,
  whole?: Order['whole'],
): Promise<Followed> {
  const [followed, onFollowed] = sharedStepValue<Followed>();
  return deps.hostChanges(async () => {
    const { operationId } = await beginChange(deps, hostChange, { order: { change, whole, onFollowed }, risks, why });
    const { failure } = await deps.operations.settled(operationId);
    if (failure !== null) throw new FailureError(failure);
    return followed();
  });
}

async function observe(deps: Reader, { change, whole }: Order): Promise<Facts> {
  const askedBy = whole?.asPart.askedBy;
  const { hosts, store } = deps;
  const { hostId, secret: _secret, fingerprint: _fingerprint, consents: _consents, ...given } = change;
  const carried = store.listMembersOnHost(hostId).filter((member) => !member.isLeaving);
  const move = hostMoveOf(hosts.get(hostId), given, carried);
  const clusters = [...new Set(carried.map(({ clusterId }) => clusterId))]
    .flatMap((clusterId) => store.getCluster(clusterId) ?? [])
    .filter(({ lifecycle }) => lifecycle !== 'destroying');
  const at = { ...move, carried };
  const [login, observed] = await Promise.all([
    tryLogin(deps, { ...at, clusters }, change),
    Promise.all(clusters.map((cluster) => observeCluster(deps, cluster, { ...at, askedBy }))),
  ]);
  return { ...at, login, clusters: observed, others: store.listHosts().filter((host) => host.hostId !== hostId) };
}

type Carrying = HostMove & { readonly carried: readonly StoredMember[] };

async function observeCluster(
  deps: Reader,
  cluster: StoredCluster,
  { askedBy, ...move }: Carrying & { readonly askedBy: string | undefined },
): Promise<Facts['clusters'][number]> {
  const { clusterId } = cluster;
  const conflicts = conflictRefusals(deps.operations, { cluster, askedBy });
  const hasKey = (await deps.keysOf(clusterId).authorityHere()).pair !== null;
  const unsignable = move.moves && hasKey ? await whyUnsignable(deps, cluster, move) : [];
  const away = await hostsAway(deps, cluster, move);
  const status = deps.nodes.status(clusterId);
  const stopped = nodesStoppedOnPurpose(deps, clusterId);
  const tooOld = oldConsoleRefusals(cluster, deps.resources.nodeBundleVersion);
  return {
    cluster,
    status,
    conflicts,
    hasKey,
    unsignable,
    tooOld,
    away,
    stopped,
    lockouts: await lockoutsOf(deps, cluster, move),
    stored: readClusterApplyFacts(deps, clusterId),
  };
}

async function lockoutsOf(deps: Reader, cluster: StoredCluster, { carried, wanted, moves }: Carrying) {
  const { clusterId } = cluster;
  const node = carried.find((member) => member.clusterId === clusterId);
  const isDropped = moves && node !== undefined && dropsClientAddress(node, nodeAddressesOf(wanted));
  const isOnlyNode = deps.store.listMembers(clusterId).length === 1;
  return {
    ofAddress: isDropped ? addressLockouts(node, { isOnlyNode, recent: await deps.recentClientsOf(clusterId) }) : [],
    ofSettings: await findPendingSettingLockouts(deps, cluster),
  };
}

/**
 * Refuses an address that the CA cannot sign. Once stored, it would remain among the node's former addresses and block
 * new certificates.
 */
async function whyUnsignable(
  deps: Reader,
  { clusterId, name, settings }: StoredCluster,
  { carried, wanted }: Carrying,
): Promise<Advice[]> {
  const before = carried.find((member) => member.clusterId === clusterId);
  if (before === undefined) return [];
  const at = { tlsSans: settings?.tlsSans, cluster: name, nowUnixMs: deps.clock() };
  return signingRefusalsForMove(await deps.keysOf(clusterId).issuer(), {
    ...at,
    before,
    moved: moved(deps, before, wanted),
  });
}

function moved({ store }: Reader, member: StoredMember, wanted: StoredHost): StoredMember {
  const isSettled = store.getCluster(member.clusterId)?.lifecycle === 'provisioned';
  return withNewAddresses(member, nodeAddressesOf(wanted), isSettled);
}

/** Marks the cluster as incomplete until it is updated for the move, even if that update never starts. */
function storeMove(deps: Reader, member: StoredMember, wanted: StoredHost): void {
  const { store } = deps;
  store.putMember(moved(deps, member, wanted));
  const cluster = store.cluster(member.clusterId);
  const isPending = !member.isLeaving && !isDeepStrictEqual(nodeAddressesOf(member), nodeAddressesOf(wanted));
  if (isPending && cluster.lifecycle === 'provisioned') store.putCluster({ ...cluster, lifecycle: 'incomplete' });
}

/** Contacts the cluster's other hosts, provided that the cluster can be updated now. */
async function hostsAway({ hosts, store }: Reader, cluster: StoredCluster, move: HostMove): Promise<string[]> {
  if (isBlockedByAttempt(cluster)) return [];
  const others = store.listMembers(cluster.clusterId).filter(({ hostId }) => hostId !== move.before.hostId);
  const away: string[] = [];
  await mapHostsInParallel(others, async ({ hostId }) => {
    await hosts.gather(hostId, undefined, { again: true }).catch(() => away.push(hosts.get(hostId).name));
  });
  return away.toSorted();
}

type Placed = Carrying & { readonly clusters: readonly StoredCluster[] };

async function tryLogin(deps: Reader, move: Placed, change: HostChange): Promise<LoginAttempt> {
  const { secret = null, fingerprint = null } = change;
  try {
    const gathered = await deps.hosts.tryOut({ wanted: move.wanted, secret, fingerprint });
    const unfit = move.moves && move.clusters.length > 0 ? await unfitAddresses(deps, move, gathered) : [];
    return { facts: gathered.facts, unfit, otherHome: await otherHomeOf(deps, move, gathered) };
  } catch (error) {
    return { failure: failureOf(error) };
  }
}

async function otherHomeOf(
  { hosts }: Reader,
  { before, carried, clusters }: Placed,
  { facts, homeNodeIds = [] }: GatheredHostFacts,
): Promise<HomeFolderChange | undefined> {
  const isInHome = clusters.some(({ place }) => place === 'home');
  if (!isInHome || before.facts === null || before.facts.home === facts.home) return undefined;
  const old = await hosts.gather(before.hostId, undefined, { again: true }).catch(() => null);
  return {
    was: before.facts.home,
    is: facts.home,
    hasNodes: carried.every(({ nodeId }) => homeNodeIds.includes(nodeId)),
    isOldInUse:
      old !== null && old.facts.home !== facts.home && carried.some(({ nodeId }) => old.homeNodeIds?.includes(nodeId)),
    isReinstalled: before.facts.machineId !== facts.machineId,
  };
}

async function unfitAddresses(
  { hosts, closedPathsTo }: Reader,
  { before, wanted, carried, clusters }: Placed,
  is: GatheredHostFacts,
): Promise<Advice[]> {
  const [node, nodeBefore] = [nodeAddressesOf(wanted), nodeAddressesOf(before)];
  // After an interruption, a node may listen at either address.
  const was = clusters.every(({ lifecycle }) => lifecycle === 'provisioned') ? hosts.gathered(before.hostId) : null;
  const ports = was === null ? [] : carried.flatMap((member) => portConflicts(member, { was, is }));
  const { refusals } = objectionsToHost(before.name, [...addressFindings(node, is), ...ports]);
  // Test the peers' paths too, because logging in proves only the SSH address. That needs the current connection, which may
  // be gone if the login has changed.
  const isOtherPath = node.address !== nodeBefore.address || node.listenPeer !== nodeBefore.listenPeer;
  const isTried = isOtherPath && hasNetworkOverrides(wanted) && hosts.isReachable(before.hostId);
  return refusals.length === 0 && isTried ? closedPathsTo(wanted, is) : refusals;
}

function consentFor({ consents }: HostChange, { clusterId }: StoredCluster) {
  return consents?.find((one) => one.clusterId === clusterId);
}

async function storeHost(deps: HostChangeDeps, { change, whole }: Order, facts: Facts): Promise<OperationStepResult> {
  const { hosts, privileges, store, operations, nodes } = deps;
  const { before, wanted, moves, clusters } = facts;
  for (const { cluster } of clusters)
    refuseOutdatedConsent(consentFor(change, cluster), nodes.status(cluster.clusterId));
  const isOtherLogin = wanted.user !== before.user || JSON.stringify(wanted.auth) !== JSON.stringify(before.auth);
  const secret = change.secret ?? (isOtherLogin ? null : undefined);
  const also = () => {
    for (const { cluster } of clusters) refuseIfConflicting(operations, { cluster, askedBy: whole?.asPart.askedBy });
    for (const member of moves ? store.listMembersOnHost(before.hostId) : []) storeMove(deps, member, wanted);
  };
  deps.agents.expectLoss(before.hostId);
  await privileges.forget(before.hostId);
  await hosts.move(before.hostId, wanted, { also, ...(secret !== undefined && { secret }) });
  return { state: 'succeeded', detail: null };
}

function followOrder(facts: Facts, { clusterId, name }: StoredCluster): FollowOrder {
  const { carried, wanted, moves } = facts;
  const member = carried.find((one) => one.clusterId === clusterId);
  const title = `${hostMoveTitle(facts)}: ${name}`;
  if (moves) return { clusterId, title, moves, says: member && hostMovePreviewLines(member, wanted) };
  const home = homeFolderChangeIn(facts);
  if (!home?.hasNodes) return { clusterId, title, moves };
  const install = [`change the paths of ${member?.name} from ${home.was} to ${home.is}`];
  return {
    clusterId,
    title,
    moves: true,
    says: { install, start: [`start or restart ${member?.name}; other pending changes are also applied`] },
  };
}

async function beginFollowing(
  { deps, run, asPart: { risks, why = null } }: ChangeStepContext<HostChangeDeps, null>,
  { change, whole }: Order,
  facts: Facts,
): Promise<Followed> {
  // Hosts that are reached through this host may have become reachable only now.
  const askAgain = async (one: HostedCluster) =>
    one.away.length === 0 ? one : { ...one, away: await hostsAway(deps, one.cluster, facts) };
  const now = await Promise.all(facts.clusters.map(askAgain));
  run.signal.throwIfAborted();
  const waits = now.map((one) => pendingClusterUpdate(facts, one)).map((behind) => (behind?.waits ? behind : null));
  const begin = ({ cluster }: HostedCluster) =>
    beginChange(deps, propagateHostChange, {
      order: followOrder(facts, cluster),
      consent: consentFor(change, cluster),
      risks,
      why,
      ...(cluster.clusterId === whole?.clusterId && whole.asPart),
    });
  return {
    operations: await Promise.all(now.filter((_, at) => waits[at] === null).map(begin)),
    waiting: waits.flatMap((behind) => behind?.why ?? []),
  };
}
