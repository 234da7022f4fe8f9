/** The steps that bring an existing cluster to its file: changes of members, and an apply for everything else. */
import { type ClusterFile, settingEntriesOf } from '../../contract/cluster-file-format.ts';
import type { ClusterPlan } from '../../contract/clusters.ts';
import { settingsChangeTo } from '../../contract/settings.ts';
import { follow, isHeardSince } from '../actions/follow.ts';
import { type Advice, advice, failureAsAdvice, objections } from '../status/advice.ts';
import { type ClusterStatus, isServing } from '../status/cluster-status.ts';
import { unfinishedGeneration } from '../status/generations.ts';
import { hasUnrecordedMembers, sayUnmanaged } from '../status/unmanaged.ts';
import type { StoredCluster } from '../store/records.ts';
import { type FileHost, hasOtherLogin, isKeyUnknown } from './file-hosts.ts';
import { memberSteps } from './member-steps.ts';
import type { FileParts, Objections, Step, Steps } from './parts.ts';

/** An engine that has just started needs this long for the first samples of a slow host. */
const HEARD_WITHIN_MS = 15_000;

interface Wish {
  readonly file: ClusterFile;
  readonly hosts: readonly FileHost[];
  readonly cluster: StoredCluster;
}

export async function changes(parts: FileParts, wish: Wish): Promise<Steps> {
  const { file, hosts, cluster } = wish;
  const refusals = unchangeable(parts, wish);
  if (refusals.length > 0) return { steps: [], onHosts: null, objections: [objections(refusals, [])] };
  const status = await heard(parts, cluster);
  // Only a quorum changes members. An apply starts the nodes, and finishes a creation or a restore.
  const needsStart = isServing(status) !== true || unfinishedGeneration(cluster) !== null;
  const answers = ({ hostId }: { hostId: string }) =>
    parts.hosts.isReachable(hostId) || hosts.some((host) => host.stored?.hostId === hostId && isChanged(parts, host));
  const started = status.members.filter((member) => member.standing === 'voter' && answers(member));
  const working = needsStart ? started.map(({ memberSlot }) => memberSlot) : status.working;
  const members = await memberSteps(parts, { file, hosts, status, quorum: { voters: status.voters, working } });
  const hasMemberSteps = members.steps.length > 0;

  const isChanging = hosts.some((host) => isCarrying(status, host) && isChanged(parts, host));
  const isGoing = ({ hostId }: { hostId: string }) => !hosts.some(({ stored }) => stored?.hostId === hostId);
  const isInTheWay = (member: ClusterStatus['members'][number]) =>
    member.standing !== 'voter' || Boolean(member.moving) || (isGoing(member) && !answers(member));
  // A plan of the hosts as they are now would object to what the earlier steps clear away.
  const canLook = !isChanging && (needsStart || !status.members.some(isInTheWay));
  const looked = canLook ? await parts.clusters.planOf({ ...cluster, ...file.settings }) : null;
  const differences = settingDifferences(cluster, file);
  const isOwed =
    differences.length > 0 ||
    cluster.lifecycle !== 'provisioned' ||
    cluster.lastApplied !== undefined ||
    hasUnrecordedMembers(status);
  // A host that is away does not hold up a change of members.
  const isPassedOver = !isOwed && !needsStart && hasMemberSteps && (looked?.refusals.length ?? 0) > 0;
  const away = status.members.filter((member) => !isGoing(member) && !answers(member));
  const isNeeded = isOwed || (looked === null ? away.length === 0 : looked.changes > 0);

  const apply = (title: string, voters: number) =>
    applyStep(parts, wish, { title, voters, looked, isServed: !needsStart });
  const title = differences.length > 0 ? `Change ${differences.join(', ')}` : 'Apply the pending changes to the hosts';
  const steps =
    needsStart && hasMemberSteps
      ? [apply(title, status.voters.length), ...members.steps, apply('Apply what is left to the hosts', hosts.length)]
      : [...members.steps, ...(isNeeded ? [apply(title, hosts.length)] : [])];
  const others: Objections[] = [
    members,
    objections(
      looked === null && isOwed ? away.flatMap(({ hostId }) => whyAway(parts, hostId)) : [],
      sayUnmanaged(status),
    ),
    isPassedOver ? { warnings: looked?.refusals ?? [] } : (looked ?? {}),
    looked?.refusals.length && needsStart && cluster.lifecycle === 'incomplete' ? startOver(cluster) : {},
  ];
  return { steps, onHosts: looked?.changes ? looked : null, objections: others };
}

function unchangeable({ operations, store }: FileParts, { file, hosts, cluster }: Wish): Advice[] {
  const { name, clusterId, place, lifecycle } = cluster;
  const running = operations.runningOn(clusterId);
  if (running !== null) return [`"${running.title}" is still running; wait for its end.`];
  if (lifecycle === 'destroying')
    return [advice(`${name} is partly deleted. Destroy it again first.`, { kind: 'destroyCluster', cluster: name })];
  const refusals: Advice[] = [];
  if (file.place !== place)
    refusals.push(
      advice(
        `"place" cannot change: ${name} has ${place}, and the file says ${file.place}. Restore a backup as a new cluster instead.`,
        { kind: 'restoreBackup' },
      ),
    );
  const [only, ...more] = store.listMembers(clusterId);
  const entry =
    hosts.length === 1 && more.length === 0 && hosts.find(({ stored }) => stored?.hostId === only?.hostId)?.entry;
  for (const [key, port] of entry
    ? ([
        ['peer-port', only?.peerPort],
        ['client-port', only?.clientPort],
      ] as const)
    : [])
    if (entry && (entry[key] ?? file[key] ?? port) !== port)
      refusals.push(
        `"${key}" cannot change while ${only?.name} is the only node: it has ${port}. Add a second host first.`,
      );
  return refusals;
}

/** The status after the hosts that answer have reported their nodes. */
async function heard(
  { nodes, hosts, store }: FileParts,
  { clusterId, lifecycle }: StoredCluster,
): Promise<ClusterStatus> {
  const all = [...store.listMembers(clusterId), ...store.listLeaving(clusterId)];
  const unasked = all.filter(
    ({ hostId }) => hosts.view(hostId).reachability.failure === null && !hosts.isReachable(hostId),
  );
  await Promise.allSettled(unasked.map(({ hostId }) => hosts.gather(hostId, undefined, { again: true })));
  const { nowUnixMs } = nodes.status(clusterId);
  // Nodes that were never installed do not report.
  const timeoutMs = lifecycle === 'provisioned' ? HEARD_WITHIN_MS : HEARD_WITHIN_MS / 3;
  await follow(nodes, { clusterId, timeoutMs, signal: new AbortController().signal }, (now) => {
    const members = now.members.filter(({ hostId, standing }) => hosts.isReachable(hostId) && standing === 'voter');
    return isHeardSince({ ...now, members }, nowUnixMs) || null;
  });
  return nodes.status(clusterId);
}

const isCarrying = ({ members }: ClusterStatus, { stored }: FileHost) =>
  members.some(({ hostId }) => hostId === stored?.hostId);

/** It can be examined only after its login has changed or its key is trusted. */
function isChanged(parts: FileParts, { stored, login }: FileHost): boolean {
  return stored !== null && (hasOtherLogin(stored, login) || isKeyUnknown(parts, stored));
}

function settingDifferences(cluster: StoredCluster, file: ClusterFile): string[] {
  const now = settingEntriesOf(cluster);
  return [...settingEntriesOf(file.settings)].flatMap(([name, value]) =>
    now.get(name) === value ? [] : [`${name} from ${now.get(name)} to ${value}`],
  );
}

function whyAway({ hosts }: FileParts, hostId: string): Advice[] {
  const { name, reachability } = hosts.view(hostId);
  const why = reachability.failure === null ? [] : [failureAsAdvice(reachability.failure)];
  return [
    `The changes need every host, and ${name} does not answer. Bring it back, or take it out of the file.`,
    ...why,
  ];
}

function startOver({ name }: StoredCluster): Objections {
  const text = `If ${name} has never served, destroy it and apply the file again.`;
  return objections([advice(text, { kind: 'destroyCluster', cluster: name })], []);
}

function applyStep(
  { calls, store }: FileParts,
  { file, cluster: { clusterId, name } }: Wish,
  { title, voters, looked, isServed }: { title: string; voters: number; looked: ClusterPlan | null; isServed: boolean },
): Step {
  const restarts = looked?.hosts.some(({ steps }) => steps.some(({ change }) => change === 'restart')) ?? true;
  const stopsWrites = isServed && restarts && voters < 3;
  return {
    title,
    runs: [
      'bring the files on the hosts up to date, and start the nodes that do not run',
      ...(restarts ? ['restart the nodes that need it one after the other, the leader last'] : []),
    ],
    stopsWrites,
    warnings: stopsWrites ? [`Writes stop while nodes restart, because the quorum of ${name} needs all of them.`] : [],
    begin: async (why) => {
      if (settingDifferences(store.cluster(clusterId), file).length > 0)
        await calls.clusters.configure({
          clusterId,
          ...file.settings,
          settings: settingsChangeTo(file.settings.settings),
        });
      return [(await calls.clusters.apply({ name, plan: null, why })).operationId];
    },
  };
}
