/** Collects the contents of a bundle. A part that is unavailable is listed in `missing`, and the rest is collected. */
import { type HistoryGapFiller } from '../../monitoring/recordings/gap-filler.ts';
import { hostname } from 'node:os';
import { nodeConfigSchema } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { nodeExitCodes } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { dataDirUnder, hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  BUNDLE_FORMAT,
  type IncidentBundle,
  type BundleRecords,
  type BundleRequest,
  MAX_BUNDLE_EXPLANATIONS,
} from '../../../contract/incidents/bundle.ts';
import { clusterPlanSchema } from '../../../contract/changes/clusters.ts';
import type { IncidentExplanation, IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { FleetSnapshot } from '../../../contract/fleet.ts';
import { hostNetworkOf } from '../../../contract/model/host-network.ts';
import {
  type ClusterPeriod,
  type Incident,
  type PeriodActivity,
  isExplainableIncident,
  INCIDENT_MARGIN_MS,
  periodAroundIncident,
} from '../../../contract/incidents/incidents.ts';
import { previewApply } from '../../changes/clusters/provisioning.ts';
import type { ClusterContext } from '../../changes/install/host/context.ts';
import type { HostRegistry } from '../../hosts/registry/hosts.ts';
import type { HostPrivileges } from '../../hosts/registry/privileges.ts';
import { sh } from '../../hosts/ssh/basics/shell-command.ts';
import { answerHistoryQuery, type HistoryDeps, historyCatalogue } from '../../monitoring/telemetry/history-answers.ts';
import { failureOf } from '../../state/failures/failure.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import { explainIncident } from '../causes/explain.ts';
import { INCIDENT_TRAILING_MARGIN_MS, BASELINE_PERIOD_MS } from '../causes/facts.ts';
import { PLACEHOLDER_TIME_ZONE, withLocalTimes } from '../causes/words.ts';
import { readPeriodActivity, MAX_SEARCHED_AUDIT_ENTRIES, type IncidentDeps } from '../tracking/period-activity.ts';
import type { IncidentMonitor } from '../tracking/incident-monitor.ts';
import { gatherFactsWithChanges } from '../tracking/period-changes.ts';
import { periodJournal } from '../tracking/period-journal.ts';
import { explainOneIncident } from '../tracking/post-mortems.ts';
import { machineNamesIn } from './pure/addresses.ts';
import { clusterAttachmentSchema, dataFolderAttachmentSchema, versionsAttachmentSchema } from './attachment-schemas.ts';
import type { Declared } from './pure/redactor.ts';
import { redactBundleParts } from './pure/scrub.ts';

const MAX_WAIT_MS = 60_000;
/** The exit codes with which `inspect` prints a report, including a report of a damaged folder. */
const INSPECTED = [0, 1, nodeExitCodes.dataRefused];
/** An answer has at most 600 rows, so a query for a longer period would lose resolution. */
const SECONDS_A_QUESTION = 540;
/** Periods longer than this get full resolution only where an incident begins or ends. The coarser rows keep the peaks. */
const MAX_DETAILED_MS = 2 * 3_600_000;
const COARSE_ROWS = 18;

export interface BundleDeps extends IncidentDeps, Pick<ClusterContext, 'uploader' | 'seeds' | 'recentClientsOf'> {
  readonly watch: IncidentMonitor;
  readonly gaps: Pick<HistoryGapFiller, 'fill'>;
  readonly fleet: { snapshot(): FleetSnapshot };
}

/** Throws FailureError `notFound`. */
export async function gatherBundle(deps: BundleDeps, request: BundleRequest): Promise<IncidentBundle> {
  const { clusterId, ...asked } = request;
  const { fromUnixMs, toUnixMs } = asked;
  const period = { clusterId, fromUnixMs, toUnixMs };
  // Run these steps sequentially, to limit memory use.
  await deps.watch.catchUp(clusterId);
  await deps.gaps.fill(clusterId, period);
  const found = await gatherFactsWithChanges(deps, period);
  const happenings = readPeriodActivity(deps, period);
  const [figures, journal, state] = await Promise.all([
    readBundleHistory(deps, happenings, period),
    periodJournal(deps, period),
    presentState(deps, clusterId),
  ]);
  const stored: BundleRecords = {
    ...happenings,
    missing: [
      ...found.nodes.flatMap(({ name, problem, samples }) =>
        problem === null && samples.length > 0
          ? []
          : [`Recording of ${name}: ${problem ?? 'it has no data for this period.'}`],
      ),
      ...[happenings, figures, journal, state].flatMap(({ missing }) => missing),
    ],
    history: figures.history,
    faults: found.faults,
    marks: deps.marks
      .list(clusterId)
      .filter((one) => one.fromUnixMs <= toUnixMs && (one.toUnixMs ?? toUnixMs) >= fromUnixMs),
    journal: journal.entries,
  };
  const { records, facts, attachments } = redactBundleParts(
    {
      records: stored,
      facts: { ...found, incidents: [] },
      attachments: state.attachments.map(({ name, content }) => ({ name, ...content })),
      machines: request.replaceAddresses ? machineNames(deps, happenings) : [],
    },
    request,
  );
  return {
    ...BUNDLE_FORMAT,
    madeAtUnixMs: deps.clock(),
    ...asked,
    ...records,
    explanations: explanationsOf({ ...facts, incidents: records.incidents }, records.incidents),
    attachments: [...attachments, ...facts.nodes.map((content) => ({ name: `Recording of ${content.name}`, content }))],
  };
}

/** The first explains the whole period, the others its incidents. */
function explanationsOf(facts: IncidentFacts, incidents: readonly Incident[]): IncidentExplanation[] {
  const ofIncidents = incidents
    .filter(isExplainableIncident)
    .slice(0, MAX_BUNDLE_EXPLANATIONS - 1)
    .map((incident) => {
      const around = periodAroundIncident(incident, facts.toUnixMs, incidents);
      const part = { ...around, fromUnixMs: Math.max(facts.fromUnixMs, around.fromUnixMs) };
      return explainOneIncident(narrowed({ ...facts, ...part }), incident);
    });
  // A bundle is read in any time zone.
  return [explainIncident(facts, PLACEHOLDER_TIME_ZONE), ...ofIncidents].map((one) =>
    withLocalTimes(one, 'UTC', { suffix: ' UTC' }),
  );
}

/** Drops the samples that lie outside this period and its margins. */
function narrowed(facts: IncidentFacts): IncidentFacts {
  const isNear = ({ atUnixMs, spanMs }: { atUnixMs: number; spanMs: number }) =>
    atUnixMs >= facts.fromUnixMs - BASELINE_PERIOD_MS &&
    atUnixMs - spanMs <= facts.toUnixMs + INCIDENT_TRAILING_MARGIN_MS;
  const nodes = facts.nodes.map((node) => ({
    ...node,
    samples: node.samples.filter(isNear),
    traffic: node.traffic?.filter(isNear),
  }));
  return { ...facts, nodes };
}

async function presentState(deps: BundleDeps, clusterId: string) {
  const { store, fleet } = deps;
  const cluster = store.cluster(clusterId);
  const members = store.listMembers(clusterId);
  const declared = (schema: Declared['schema'], read: () => unknown) => async () => ({ schema, value: await read() });
  const wanted = new Map([
    ['Versions', declared(versionsAttachmentSchema, () => versionsIn(fleet.snapshot(), clusterId))],
    ['Cluster', declared(clusterAttachmentSchema, () => ({ ...cluster, members }))],
    ['Plan', declared(clusterPlanSchema, () => previewApply(deps, cluster))],
  ]);
  for (const member of members) {
    const { configuration, inspection } = nodeFiles(deps, cluster, member);
    wanted.set(`Configuration of ${member.name}`, declared(nodeConfigSchema, configuration));
    wanted.set(`Data directory of ${member.name}`, declared(dataFolderAttachmentSchema, inspection));
  }
  return await readBundleAttachments(wanted);
}

function versionsIn({ engineVersion, clusters, hosts }: FleetSnapshot, clusterId: string) {
  const nodes = clusters
    .find((cluster) => cluster.clusterId === clusterId)
    ?.nodes.map(({ name, hostId, sample, lastKnown }) => {
      const {
        os = null,
        kernel = null,
        architecture = null,
        libc = null,
      } = hosts.find((host) => host.hostId === hostId)?.facts ?? {};
      return { name, version: (sample ?? lastKnown?.sample)?.version ?? null, os, kernel, architecture, libc };
    });
  return { engineVersion, nodes };
}

/** The names by which the fleet's machines and the operators' computers are or were known, and that no field has. */
function machineNames({ store, audit }: BundleDeps, { outline, notes }: PeriodActivity): string[] {
  const jumpHosts = (via: string | null) =>
    via === null || via === 'none'
      ? []
      : via.split(',').map((jump) => jump.replace(/^(ssh:\/\/)?(.*@)?|:\d+\/?$/g, ''));
  return [
    hostname(),
    ...outline.members.map(({ hostName }) => hostName),
    ...audit.list({ limit: MAX_SEARCHED_AUDIT_ENTRIES }).flatMap(machineNamesIn),
    ...notes.map(({ who }) => who.split('@').at(-1)),
    ...store
      .listHosts()
      .flatMap(({ name, address, alias, via, facts }) => [name, address, alias, facts?.hostname, ...jumpHosts(via)]),
    ...store.listHosts().flatMap((host) => Object.values(hostNetworkOf(host))),
  ].flatMap((name) => name ?? []);
}

/**
 * Reads the attachments of a bundle. Bundles are exported during incidents, when a host may take minutes to respond.
 * An attachment that fails or takes too long is listed in `missing`.
 */
export async function readBundleAttachments<Content>(wanted: ReadonlyMap<string, () => Promise<Content>>) {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => late.reject(new Error(`It could not be read within ${formatDuration(MAX_WAIT_MS)}.`)),
    MAX_WAIT_MS,
  );
  const missing: string[] = [];
  const found = await Promise.all(
    [...wanted].map(async ([name, read]) => {
      try {
        return [{ name, content: await Promise.race([read(), late.promise]) }];
      } catch (error) {
        missing.push(`${name}: ${failureOf(error).message}`);
        return [];
      }
    }),
  );
  clearTimeout(timer);
  return { attachments: found.flat(), missing: missing.sort() };
}

/**
 * Reads a node's configuration and inspects its data folder, over SSH alone: the node need not run.
 * Each function resolves with JSON, or rejects with the reason why it could not be read.
 */
function nodeFiles(
  { hosts, privileges }: { readonly hosts: HostRegistry; readonly privileges: HostPrivileges },
  cluster: StoredCluster,
  { hostId, nodeId, dataFolder }: StoredMember,
) {
  const place = hostPaths(cluster.place, '.');
  const node = place.node(nodeId);
  const run = async (words: readonly string[], expectedExitCodes: readonly number[]): Promise<unknown> => {
    const isSystem = cluster.place === 'system';
    const executor = await (isSystem ? privileges.root(hostId) : hosts.connection(hostId));
    const command = isSystem ? sh`${words}` : sh`cd "$HOME" && ${words}`;
    const { stdout, stderr } = await executor.exec(command, { expectedExitCodes });
    try {
      return JSON.parse(stdout);
    } catch (cause) {
      throw new Error(`\`${words.join(' ')}\` printed no JSON. ${stderr.slice(-300)}`.trim(), { cause });
    }
  };
  const program = [place.runtime(cluster.runtimeVersion), place.release(cluster.releaseVersion)];
  const data = dataFolder === null ? node.dataDir : dataDirUnder(dataFolder, nodeId);
  return {
    configuration: () => run(['cat', node.config], [0]),
    inspection: () => run(['nice', ...program, 'inspect', '--data', data, '--json'], INSPECTED),
  };
}

/** Reads every stored figure of a cluster, its nodes, hosts and disks in a period. */
async function readBundleHistory(deps: HistoryDeps, { outline, incidents }: PeriodActivity, period: ClusterPeriod) {
  const { clusterId, members } = outline;
  const edges = incidents.slice(0, MAX_BUNDLE_EXPLANATIONS).flatMap((one) => [one.beganAtUnixMs, one.seenAtUnixMs]);
  const ids = new Set([clusterId, ...members.flatMap(({ nodeId, hostId }) => [nodeId, hostId])]);
  const { subjects, metrics } = await historyCatalogue(deps);
  const keys = subjects
    .filter(({ subject }) => ids.has(subject.split(':')[0] ?? ''))
    .flatMap(({ subject, kind }) =>
      metrics.filter((one) => one.kind === kind).map(({ metric }) => `${subject}/${metric}`),
    );
  const history: IncidentBundle['history'] = { atUnixMs: [], series: Object.fromEntries(keys.map((key) => [key, []])) };
  const missing = new Set<string>();
  let { fromUnixMs } = period;
  while (fromUnixMs < period.toUnixMs) {
    const toUnixMs = Math.min(period.toUnixMs, fromUnixMs + SECONDS_A_QUESTION * 1000);
    const isDetailed =
      period.toUnixMs - period.fromUnixMs <= MAX_DETAILED_MS ||
      edges.some((edge) => edge >= fromUnixMs - INCIDENT_MARGIN_MS && edge <= toUnixMs + INCIDENT_MARGIN_MS);
    const batch = await answerHistoryQuery(deps, {
      keys,
      fromUnixMs,
      toUnixMs,
      maxPoints: isDetailed ? 600 : COARSE_ROWS,
      mean: false,
      source: 'own',
    });
    if (batch.notice !== null) missing.add(batch.notice);
    for (const [row, at] of batch.atUnixMs.entries()) {
      if (at <= (history.atUnixMs.at(-1) ?? 0)) continue;
      history.atUnixMs.push(at);
      for (const key of keys) history.series[key]?.push(batch.series[key]?.[row] ?? null);
    }
    fromUnixMs = toUnixMs;
  }
  for (const { nodeId, name } of members)
    if (!history.series[`${nodeId}/decidedUpTo`]?.some((value) => value !== null))
      missing.add(`Metrics of ${name}: there are none for this period.`);
  return { history, missing: [...missing] };
}
