/** The fleet with current observations. An engine that has just started must first connect to the hosts. */
import { ProgressTimeout } from '../../../cluster-node/shared/basics/progress-timeout.ts';
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { fromJsonDiffs } from '../../contract/basics/json-diff.ts';
import type { FleetSnapshot } from '../../contract/fleet.ts';
import type { ClusterView, FaultView, HostView, NodeView } from '../../contract/model/model.ts';
import { printNote } from '../printing/result.ts';
import { clusterIdsContaining, findCluster, findHost, fetchRefreshedFleet, noteIfBehind } from '../parsing/find.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { labelledLines } from '../printing/lines.ts';
import { clearProgressLines, isShortForm, showProgressLines } from '../printing/output.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { addNotes } from '../printing/report.ts';
import { isPromptOpen } from '../starting/terminal.ts';

/** Timeout for connecting and logging in. Once a host is connected, the engine decides when to give up on its agent. */
const PATIENCE_MS = 30_000;
/** How long to wait for a host to report its nodes: the duration of five samples. */
const NAMED_WITHIN_MS = 5000;
/** After this time, the command prints which hosts it waits for. */
const QUIET_MS = 2000;
const TICK_MS = 500;

/**
 * The fleet after each host with a node has answered or failed. Anything not seen after `PATIENCE_MS` stays unknown.
 */
export async function awaitObservedFleet(client: ReadOnlyClient): Promise<FleetSnapshot> {
  return await whenHeard(client, null);
}

/** Waits only for the hosts of one cluster. `undefined`: the only cluster. Throws UsageError. */
export async function awaitObservedCluster(client: ReadOnlyClient, nameOrId: string | undefined): Promise<ClusterView> {
  const { clusterId } = findCluster(await client.fleet.get(), nameOrId);
  return findCluster(await whenHeard(client, { clusterIds: [clusterId] }), clusterId);
}

/** Waits only for the clusters that have a node on one of these hosts. Throws UsageError. */
export async function awaitObservedHosts(
  client: ReadOnlyClient,
  namesOrIds: readonly string[],
): Promise<FleetSnapshot> {
  const stored = await client.fleet.get();
  const hasNodes = (text: string) =>
    stored.hosts.some(({ hostId, name, nodeIds }) => [hostId, name].includes(text) && nodeIds.length > 0);
  // Another console may have added a spare host to any cluster.
  const fleet = namesOrIds.every(hasNodes) ? stored : await client.fleet.get({ follow: null });
  const hostIds = namesOrIds.map((text) => findHost(fleet, text).hostId);
  return await whenHeard(client, { clusterIds: clusterIdsContaining(fleet, hostIds), hostIds });
}

/** `undefined`: all clusters. Throws UsageError. */
export async function awaitObservedClusters(
  client: ReadOnlyClient,
  nameOrId: string | undefined,
): Promise<ClusterView[]> {
  if (nameOrId !== undefined) return [await awaitObservedCluster(client, nameOrId)];
  return (await awaitObservedFleet(client)).clusters;
}

/** Like `awaitObservedClusters`, after the engine's own probes of the client ports have a result. */
export async function awaitProbedClusters(
  client: ReadOnlyClient,
  nameOrId: string | undefined,
): Promise<ClusterView[]> {
  const scope =
    nameOrId === undefined ? null : { clusterIds: [findCluster(await client.fleet.get(), nameOrId).clusterId] };
  // The status says itself that the console is behind.
  const observed = narrowed(await readAndWait(client, scope), scope).clusters;
  if (observed.length === 0) return observed;
  await client.probes.settle(nameOrId === undefined ? undefined : { clusterId: observed[0]?.clusterId });
  const { clusters } = await client.fleet.get();
  return clusters.filter(({ clusterId }) => observed.some((one) => one.clusterId === clusterId));
}

/**
 * Finds hosts that are still connecting or have not reported yet. A busy host may send its own sample before those of
 * its nodes. A node that is still missing after `NAMED_WITHIN_MS` does not exist.
 */
function silence(): (fleet: FleetSnapshot, scope: Scope) => HostView[] {
  const heardAtUnixMs = new Map<string, number>();
  return (fleet, scope) => {
    const { hosts, clusters, atUnixMs } = narrowed(fleet, scope);
    const unseen = new Set(
      clusters
        .filter(({ needsUpgrade }) => !needsUpgrade)
        .flatMap(({ nodes, faults }) =>
          nodes.filter((node) => !hasNodeReported(node, faults)).map(({ hostId }) => hostId),
        ),
    );
    // The host of a node that was never added may have no agent.
    const outside = new Set(
      clusters
        .flatMap(({ nodes }) => nodes.filter(({ standing }) => standing === 'outside'))
        .map(({ nodeId }) => nodeId),
    );
    const unmonitored = new Set(
      fleet.clusters.flatMap((one) => (one.needsUpgrade ? one.nodes.map(({ nodeId }) => nodeId) : [])),
    );
    return hosts.filter(({ hostId, nodeIds, sampledAtUnixMs, reachability }) => {
      if (nodeIds.every((nodeId) => unmonitored.has(nodeId)) || reachability.failure !== null) return false;
      if (sampledAtUnixMs === null && !nodeIds.every((nodeId) => outside.has(nodeId))) return true;
      if (!heardAtUnixMs.has(hostId)) heardAtUnixMs.set(hostId, atUnixMs);
      return unseen.has(hostId) && atUnixMs - (heardAtUnixMs.get(hostId) ?? 0) < NAMED_WITHIN_MS;
    });
  };
}

/** A sample only names a node's faults. The engine then asks for their details, which takes another round trip. */
export function hasNodeReported({ nodeId, observedAtUnixMs, sample }: NodeView, faults: readonly FaultView[]): boolean {
  const onNode = (fault: FaultView) => fault.nodes.find((one) => one.nodeId === nodeId);
  const isListed = (faultId: string) => faults.some((fault) => fault.faultId === faultId && onNode(fault));
  const canAnswer = (fault: FaultView) => sample !== null || fault.pausesNodes;
  const isUnasked = (fault: FaultView) => onNode(fault)?.state === 'unknown' && onNode(fault)?.failure === null;
  return (
    observedAtUnixMs !== null &&
    (sample?.faults ?? []).every(({ faultId }) => isListed(faultId)) &&
    !faults.filter(canAnswer).some(isUnasked)
  );
}

/** Hosts whose nodes cannot be monitored, with what to do. */
function unmonitoredHosts({ hosts, clusters }: Pick<FleetSnapshot, 'hosts' | 'clusters'>) {
  return hosts.flatMap(({ hostId, name, nodeIds, reachability }) => {
    const { failure } = reachability;
    if (failure === null || nodeIds.length === 0) return [];
    // The connection to a host does not know its clusters, so its remedies do not name one.
    const cluster = clusters.find(({ nodes }) => nodes.some((node) => node.hostId === hostId));
    // This console's record is outdated, so the cluster may no longer have a node on this host.
    if (cluster?.isBehind && reachability.state === 'reachable') return [];
    const remedies = failure.remedies?.map((remedy) => ({ cluster: cluster?.name, ...remedy }));
    const nextStep = [failure.nextStep, ...remedyHintsFor({ remedies })].join('\n');
    const message = failure.message.startsWith(name) ? failure.message : `${name}: ${failure.message}`;
    return [{ message: message.replace(/\.?$/, '.'), nextStep }];
  });
}

/** The full form of `unmonitoredHosts`. Hosts with the same next step share it. */
export function monitoringProblems(fleet: Pick<FleetSnapshot, 'hosts' | 'clusters'>): string[] {
  return [...Map.groupBy(unmonitoredHosts(fleet), ({ nextStep }) => nextStep)].flatMap(([nextStep, all]) => [
    ...all.map(({ message }) => `  note: ${message}`),
    // Without a label, because the command's result has the one next step.
    ...labelledLines('        ', nextStep),
  ]);
}

/** What a command is about. null: the whole fleet. */
type Scope = { readonly clusterIds: readonly string[]; readonly hostIds?: readonly string[] } | null;

/** Leaves out the other clusters and their hosts. `withLeaving`: keeps the hosts of removed members. */
function narrowed(fleet: FleetSnapshot, scope: Scope, { withLeaving = false } = {}): FleetSnapshot {
  if (scope === null) return fleet;
  const clusters = fleet.clusters.filter(({ clusterId }) => scope.clusterIds.includes(clusterId));
  const nodes = clusters.flatMap((one) => [...one.nodes, ...(withLeaving ? one.leaving : [])]);
  const hosts = fleet.hosts.filter(
    ({ hostId, nodeIds }) => scope.hostIds?.includes(hostId) || nodes.some(({ nodeId }) => nodeIds.includes(nodeId)),
  );
  return { ...fleet, clusters, hosts };
}

async function whenHeard(client: ReadOnlyClient, scope: Scope): Promise<FleetSnapshot> {
  const heard = await readAndWait(client, scope);
  narrowed(heard, scope).clusters.forEach(noteIfBehind);
  return heard;
}

/** Reads the clusters' records first. */
async function readAndWait(client: ReadOnlyClient, scope: Scope): Promise<FleetSnapshot> {
  const followed = scope?.clusterIds ?? [null];
  const answers = await Promise.all(followed.map((follow) => client.fleet.get({ follow })));
  let heard = await waitForHosts(client, answers.at(-1) ?? (await client.fleet.get()), scope);
  // Fetch the record again where no host answered the first time. Slow hosts have answered by now.
  for (const follow of followed.filter((_, at) => answers[at]?.fromMemory?.length))
    heard = await fetchRefreshedFleet(client, follow);
  return heard;
}

async function waitForHosts(client: ReadOnlyClient, first: FleetSnapshot, scope: Scope): Promise<FleetSnapshot> {
  const silentHosts = silence();
  const missingIn = (fleet: FleetSnapshot) => silentHosts(fleet, scope);
  let latest = first;
  const names = (): string =>
    missingIn(latest)
      .map(({ name }) => name)
      .join(', ');
  const patience = new AbortController();
  const isSlow = () =>
    isPromptOpen() || missingIn(latest).some(({ reachability }) => reachability.state === 'reachable');
  const limit = new ProgressTimeout(PATIENCE_MS, () => patience.abort(), { isSlow });
  let waitedMs = 0;
  let said = '';
  const ticking = setInterval(() => {
    // Time in which the person types a password does not count.
    if (isPromptOpen()) return;
    waitedMs += TICK_MS;
    if (waitedMs <= QUIET_MS) return;
    if (isShortForm('stderr')) showProgressLines([`Waiting for ${names()}.`]);
    else if (said !== names()) printNote(`Waiting for ${(said = names())}.`);
  }, TICK_MS);
  try {
    const changes = await client.fleet.changes(undefined, { signal: patience.signal });
    for await (const snapshot of fromJsonDiffs<FleetSnapshot>(changes)) {
      latest = snapshot;
      if (missingIn(latest).length > 0) continue;
      const watched = narrowed(latest, scope, { withLeaving: true });
      // In the short form, the only next step is that of the command's own result.
      if (isShortForm('stderr')) addNotes(unmonitoredHosts(watched).map(({ message }) => message));
      else printNote(...monitoringProblems(watched));
      return latest;
    }
  } catch (error) {
    if (!patience.signal.aborted) throw error;
  } finally {
    clearInterval(ticking);
    clearProgressLines();
    limit.stop();
  }
  printNote(
    `${names()} did not respond within ${formatDuration(Math.max(PATIENCE_MS, waitedMs))}. The state there is unknown.`,
  );
  return latest;
}
