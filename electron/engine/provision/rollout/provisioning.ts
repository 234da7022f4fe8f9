/**
 * Installs a cluster on its hosts, and removes it. All hosts are examined before the first change, and again at the
 * end. Only that last look decides about success.
 */

import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { CommandLog } from '../../audit/command-log.ts';
import type { ClusterKeys } from '../../certificates/cluster-keys.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import { wayToForget, wayWithout } from '../../hosts/host-in-use.ts';
import type { OperationRun } from '../../operations/operations.ts';
import { type Advice, advice, asNextStep, joined, nextStepOf } from '../../status/advice.ts';
import { isServing } from '../../status/cluster-status.ts';
import { wayToNewCluster } from '../../status/lost-quorum.ts';
import { counted } from '../../status/wording.ts';
import { dataFoldersOf, type StoredCluster, type StoredMember } from '../../store/records.ts';
import { compareWithCapture, forgetCapture, takeCapture } from '../apply/capture.ts';
import { type ApplyParts, HostApply, hostStepsOf, stepName } from '../apply/host-apply.ts';
import type { HostWish } from '../apply/host-wish.ts';
import { executorOn } from '../apply/look.ts';
import { verifyServing, waitForQuorum } from '../apply/serving.ts';
import { isAlone } from '../plan/gone.ts';
import { type PlanRecord, plannedOnHost, whatChanged } from '../plan/plan-record.ts';
import type { Claim } from '../record/claim.ts';
import { allHosts } from './all-hosts.ts';
import type { Planning } from './planning.ts';
import { restartInTurn, type Turn } from './rolling.ts';
import { hasLostQuorum, isMajority, stoppedOnPurpose } from './some-hosts.ts';
import { recordUnmanaged } from './unmanaged-members.ts';

export const WHOLE = { hostId: null, host: null };

export interface ProvisioningParts extends ApplyParts {
  readonly planning: Planning;
  readonly keysOf: (clusterId: string) => ClusterKeys;
  readonly clock: () => number;
}

/** `agreed`: apply exactly this plan. null: apply whatever is necessary. */
export interface ProvisionRequest {
  readonly cluster: StoredCluster;
  readonly agreed: PlanRecord | null;
  /**
   * Updates the cluster after a host has moved. Nodes that were stopped on purpose stay stopped, and hosts that do
   * not answer are left for later.
   */
  readonly follows: boolean;
  /** Taken before the first change. */
  readonly claim: Claim;
}

/**
 * Returns the number of changes and the resulting state, such as "serves on 3 nodes". Throws FailureError
 * `stalePlan`, obstacles on a host, and `hostsLeft` if everything was done except on hosts that do not answer.
 */
export async function provisionHosts(
  parts: ProvisioningParts,
  { cluster, agreed, follows, claim }: ProvisionRequest,
  log: CommandLog,
): Promise<{ changes: number; state: string }> {
  const { store, nodes } = parts;
  const { run } = claim;
  const { clusterId } = cluster;
  const members = store.listMembers(clusterId);
  const wishes = await parts.planning.wishes(cluster, members);
  run.announce([
    ...wishes.flatMap(({ host }) => hostStepsOf('present', cluster.place).map((step) => stepName(host, step))),
    { ...WHOLE, step: 'Quorum' },
    { ...WHOLE, step: 'Write and read' },
  ]);
  const isRecorded = await claim.look();
  const all = wishes.map((wish) => new HostApply(parts, wish, { run, log, fence: claim.fence }));
  const away = await checkAll(parts, { all, clusterId, follows }, run.signal);
  const work = all.filter((one) => !away.includes(one));
  if (agreed) refuseStale(work, agreed);
  const purpose = follows ? stoppedOnPurpose(store, clusterId) : new Set();
  const stopped = work.filter((one) => one.mustStart && purpose.has(one.wish.member.nodeId));
  await allHosts(stopped, (one) => one.leaveStopped());
  const planned = work.reduce((sum, one) => sum + one.looked.steps.length, 0);
  await capture(parts, work);
  const keys = parts.keysOf(clusterId);
  await keys.ensure();
  if (planned > 0 || !isRecorded) await claim.take();
  await allHosts(work, async (one) => one.useKeys(await keys.ofNode(one.wish.member)));
  await allHosts(work, (one) => one.put());
  const isPart = away.length + stopped.length > 0;
  await startAll(parts, { work, clusterId, run, isPart }).catch((error: unknown) => {
    const isHeld = isPart && failureOf(error).kind === 'wouldLoseQuorum';
    throw isHeld ? hostsLeft(cluster, { away, stopped, held: failureOf(error).message }) : error;
  });
  await allHosts(work, (one) => one.verify());
  const serving = work.filter((one) => !stopped.includes(one)).map((one) => one.wish.member);
  const staying = stopped.length === 0 ? '' : ` (${namesOf(stopped)} stopped before, and left so)`;
  if (!isMajority(serving.length, members.length) && away.length === 0)
    return { changes: planned, state: `is ready and has no quorum${staying}` };
  await run.step({ ...WHOLE, step: 'Quorum' }, () => waitForQuorum(nodes, { clusterId }, run.signal));
  await run.step({ ...WHOLE, step: 'Write and read' }, async () =>
    verifyServing(serving, await keys.consoleTls(), run.signal),
  );
  if (away.length > 0) throw hostsLeft(cluster, { away, stopped, held: null });
  const recorded = (await recordUnmanaged(parts, clusterId, claim)) ? 1 : 0;
  return { changes: planned + recorded, state: `serves on ${counted(serving.length, 'node')}${staying}` };
}

/**
 * Returns the hosts that do not answer, if the work may continue without them: the others are a majority, and the
 * cluster does not stop because of it.
 */
async function checkAll(
  parts: ProvisioningParts,
  { all, clusterId, follows }: { all: readonly HostApply[]; clusterId: string; follows: boolean },
  signal: AbortSignal,
): Promise<HostApply[]> {
  const away = new Map<HostApply, unknown>();
  await allHosts(all, async (one) => {
    await one.check().catch((error: unknown) => {
      if (parts.hosts.isReachable(one.wish.host.hostId)) throw error;
      away.set(one, error);
    });
  });
  const [first] = away;
  if (first === undefined) return [];
  const [{ wish }, error] = first;
  if (!isMajority(all.length - away.size, all.length))
    throw orElse(error, wayToNewCluster(parts.nodes.status(clusterId)));
  if (!follows && !(await hasLostQuorum(parts.nodes, clusterId, signal)))
    throw orElse(error, wayAround(wish, isServing(parts.nodes.status(clusterId)) === true));
  return [...away.keys()];
}

function wayAround({ cluster, member, host }: HostWish, isServed: boolean): Advice {
  return isServed
    ? wayWithout({ cluster: cluster.name, node: member.name, host: host.name })
    : advice(
        `If ${host.name} is gone for good and ${cluster.name} has never served, destroy the cluster and create it again without that host.`,
        { kind: 'destroyCluster', cluster: cluster.name },
      );
}

/** The failure of a host that does not answer, with advice in case it never answers again. */
function orElse(error: unknown, way: Advice | null): unknown {
  if (way === null) return error;
  const failure = failureOf(error);
  return new FailureError({ ...failure, ...asNextStep(nextStepOf(failure), way) }, { cause: error });
}

function namesOf(work: readonly HostApply[]): string {
  return listed(work.map((one) => one.wish.member.name));
}

/** `held`: why nodes were not restarted with the new files. null: all reachable nodes use them. */
function hostsLeft(
  { name }: StoredCluster,
  { away, stopped, held }: { away: readonly HostApply[]; stopped: readonly HostApply[]; held: string | null },
): FailureError {
  const hosts = listed(away.map((one) => one.wish.host.name));
  const does = away.length === 1 ? 'does' : 'do';
  const missing = away.length === 0 ? '' : ` ${hosts} ${does} not answer and ${does} not have it yet.`;
  const before = [
    ...(away.length > 0 ? [`bring back ${hosts}`] : []),
    ...(held !== null && stopped.length > 0 ? [`start ${namesOf(stopped)}`] : []),
  ];
  return new FailureError({
    kind: 'hostsLeft',
    message:
      held === null
        ? `${name} serves, and the hosts that answer have all changes.${missing}`
        : `The hosts that answer have all changes, but not all nodes were restarted with them. ${held}${missing}`,
    nextStep: `To do the rest, ${before.join(' and ')}, then apply the plan again.${held === null ? '' : ' If writes stop before that, apply it at once.'}`,
    remedies: [{ kind: 'applyPlan', cluster: name }],
  });
}

function refuseStale(work: readonly HostApply[], agreed: PlanRecord): void {
  const now = work.map((one) => plannedOnHost(one.wish.host, one.looked));
  if (JSON.stringify(now) === JSON.stringify(agreed.hosts)) return;
  throw new FailureError({
    kind: 'stalePlan',
    message: `The plan ${agreed.hash} is no longer what would be done: ${whatChanged(agreed.hosts, now)}. Nothing was changed.`,
    nextStep: 'Plan again, review the new plan, and apply it.',
  });
}

export async function capture(parts: ProvisioningParts, work: readonly HostApply[]): Promise<void> {
  await allHosts(work, async ({ wish, looked }) => {
    if (looked.steps.length === 0) return;
    await takeCapture(parts.store, await executorOn(parts, wish), {
      ...captureOf(wish, looked),
      nowUnixMs: parts.clock(),
      isUntouched: !looked.place.roots.some((root) => looked.observed.entries.has(root)),
    });
  });
}

function captureOf({ host, member }: HostWish, { place, gathered }: HostApply['looked']) {
  return { hostId: host.hostId, place, home: gathered.facts.home, dataFolders: dataFoldersOf(member) };
}

interface StartRequest {
  readonly work: readonly HostApply[];
  readonly clusterId: string;
  readonly run: OperationRun;
  /** Only part of the cluster is reachable. Changes are not undone, because they may be needed to restore it. */
  readonly isPart?: boolean;
}

/** Starts stopped nodes, and restarts one by one those whose files have changed. */
export async function startAll(
  parts: ProvisioningParts,
  { work, clusterId, run, isPart = false }: StartRequest,
): Promise<void> {
  const running = work.filter((one) => one.mustRestart);
  const isDown = !work.some((one) => one.mustStart) && isServing(parts.nodes.status(clusterId)) === false;
  await allHosts(
    work.filter((one) => !running.includes(one)),
    (one) => one.start(),
  );
  if (running.length === 0) return;
  // The leader's agent is needed for the hand-over before its turn comes. Failures appear there.
  await Promise.allSettled(running.map((one) => one.wakeAgent()));
  if (!isDown) await waitForQuorum(parts.nodes, { clusterId }, run.signal).catch(() => undefined);
  const turns = running.map((one) => ({
    ...turnOf(one, () => one.start()),
    ...(isPart && { goBack: () => Promise.resolve(false) }),
  }));
  await restartInTurn(parts.nodes, { clusterId, turns }, run);
}

export function turnOf(one: HostApply, restart: () => Promise<void>): Turn {
  const { member, host } = one.wish;
  return { member, host, restart, goBack: (wasRestarted) => one.goBack(wasRestarted) };
}

/**
 * Restarts all nodes one by one. There must be no pending changes. Throws FailureError `pendingChanges`, the errors
 * of a restart, and `notAllRestarted` if hosts do not answer.
 */
export async function restartHosts(
  parts: ProvisioningParts,
  { cluster, claim }: { cluster: StoredCluster; claim: Claim },
  log: CommandLog,
): Promise<void> {
  const { clusterId } = cluster;
  const { run } = claim;
  const wishes = await parts.planning.wishes(cluster, parts.store.listMembers(clusterId));
  run.announce(
    ['Connect', 'Check host', 'Restart node', 'Catch up'].flatMap((step) =>
      wishes.map(({ host }) => stepName(host, step)),
    ),
  );
  // Changes by another console would look like pending changes.
  await claim.look();
  const all = wishes.map((wish) => new HostApply(parts, wish, { run, log, fence: claim.fence }));
  const away = await checkAll(parts, { all, clusterId, follows: true }, run.signal);
  const work = all.filter((one) => !away.includes(one));
  const pending = work.filter((one) => one.looked.steps.length > 0).map((one) => one.wish.host.name);
  if (pending.length > 0)
    throw new FailureError({
      kind: 'pendingChanges',
      message: `Changes are pending on ${pending.join(', ')}: a restart would change what runs there. Nothing was restarted.`,
      nextStep: 'Review the plan and apply it. That restarts the nodes that need it.',
      remedies: [{ kind: 'showPlan', cluster: cluster.name }],
    });
  await claim.take();
  const turns = work.map((one) => turnOf(one, () => one.restart()));
  await restartInTurn(parts.nodes, { clusterId, turns }, run);
  if (away.length > 0) throw notRestarted(cluster, away);
}

function notRestarted({ name }: StoredCluster, away: readonly HostApply[]): FailureError {
  const hosts = listed(away.map(({ wish }) => wish.host.name));
  return new FailureError({
    kind: 'notAllRestarted',
    message: `All nodes of ${name} were restarted but ${namesOf(away)}: ${hosts} ${away.length === 1 ? 'does' : 'do'} not answer.`,
    nextStep: `Once ${hosts} ${away.length === 1 ? 'answers' : 'answer'}, restart ${namesOf(away)}.`,
    remedies: away.map(({ wish }) => ({ kind: 'restartNode', cluster: name, node: wish.member.name })),
  });
}

/**
 * Removes a cluster. Members are deleted from the store as soon as their hosts are clean, and the keys at the end.
 * Throws FailureError `incomplete` with what remains.
 */
export async function removeFromHosts(
  parts: ProvisioningParts,
  { cluster, claim }: { cluster: StoredCluster; claim: Claim },
  log: CommandLog,
): Promise<string> {
  const { store } = parts;
  const { run } = claim;
  const membersLeft = () => [...store.listMembers(cluster.clusterId), ...store.listLeaving(cluster.clusterId)];
  const wishes = membersLeft().map((member) => goneWish(parts, cluster, member));
  run.announce(wishes.flatMap(({ host }) => hostStepsOf('gone', cluster.place).map((step) => stepName(host, step))));
  const work = wishes.map((wish) => new HostApply(parts, wish, { run, log, fence: claim.fence }));
  // If a host has two nodes, the second one also removes the files that both used.
  const byHost = [...Map.groupBy(work, (one) => one.wish.host.hostId).values()];
  const proofs: string[] = [];
  const takeOff = async (one: HostApply) => {
    await one.check();
    await one.remove();
    await one.verify();
    const proof = await prove(parts, one);
    if (proof !== null) proofs.push(proof);
    store.removeMember(one.wish.member.nodeId);
  };
  try {
    await allHosts(byHost, async (onHost) => {
      for (const one of onHost) await takeOff(one);
    });
  } catch (error) {
    const kept = new Set(membersLeft().map((member) => member.nodeId));
    const left = work.filter((one) => kept.has(one.wish.member.nodeId));
    const away = [...new Set(left.map(({ wish }) => wish.host))].filter(
      (host) => !parts.hosts.isReachable(host.hostId),
    );
    throw incomplete(
      cluster,
      { left: await Promise.all(left.map(sayLeft)), away: away.map(({ name }) => name) },
      error,
    );
  }
  const gone = `${cluster.name} is gone from ${byHost.length === 1 ? 'its host' : `all ${byHost.length} hosts`}.`;
  return [gone, ...proofs.toSorted()].join(' ');
}

export function goneWish(parts: ProvisioningParts, cluster: StoredCluster, member: StoredMember): HostWish {
  return {
    intent: 'gone',
    cluster,
    member,
    members: [member],
    moved: [],
    host: parts.hosts.get(member.hostId),
    keys: null,
    seed: null,
  };
}

/**
 * Compares the host with its state before Synod, in one sentence. null: other nodes remain, or that state is unknown.
 */
export async function prove(parts: ProvisioningParts, { wish, looked }: HostApply): Promise<string | null> {
  if (!isAlone(looked.gone, looked.observed)) return null;
  const request = captureOf(wish, looked);
  const proof = await compareWithCapture(parts.store, await executorOn(parts, wish), request);
  if (proof === null) return null;
  forgetCapture(parts.store, wish.host.hostId);
  const since = new Date(proof.takenAtUnixMs).toISOString();
  const { name } = wish.host;
  return proof.differences.length === 0
    ? `${name} equals what it was at ${since} (${proof.compared} files, users, units and rules compared).`
    : `${name} differs from what it was at ${since} in ${proof.differences.length} of ${proof.compared}: ${proof.differences.slice(0, 5).join(', ')}.`;
}

/** Describes what remains on a host. */
async function sayLeft(one: HostApply): Promise<string> {
  const { host, member, cluster } = one.wish;
  const left = await one.left();
  const where = cluster.place === 'home' ? `~/.synod/nodes/${member.nodeId}` : `/etc/synod/nodes/${member.nodeId}`;
  if (left === null) return `${host.name}: ${where} as far as known; the host cannot be checked`;
  return `${host.name}: ${left.length === 0 ? 'nothing' : left.slice(0, 10).join(', ')}`;
}

function incomplete(
  cluster: StoredCluster,
  { left, away }: { left: readonly string[]; away: readonly string[] },
  cause: unknown,
): FailureError {
  const failure = failureOf(cause);
  return new FailureError(
    {
      ...failure,
      kind: 'incomplete',
      message: `${cluster.name} is not gone everywhere: ${failure.message.replace(/\.?$/, '.')} Left on the hosts: ${left.join('; ')}.`,
      ...asNextStep(
        joined([nextStepOf(failure), 'Then destroy it again, which removes the rest.']),
        ...away.map(wayToForget),
      ),
    },
    { cause },
  );
}
