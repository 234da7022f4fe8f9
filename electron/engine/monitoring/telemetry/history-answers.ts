/** Answers the contract's calls about history. */
import * as z from 'zod';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type {
  HistoryBatch,
  HistoryCatalogue,
  HistoryQuery,
  HistoryStatus,
  MembershipPeriod,
} from '../../../contract/monitoring/history.ts';
import { metricsOf, metricSubjectKindOf, metricSubjectKinds } from '../../../contract/monitoring/metrics.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { MetricHistory } from './history.ts';
import { membershipsOf } from './memberships.ts';
import { formatOpenMetrics } from './open-metrics.ts';
import { prometheusHistory } from './prometheus/prometheus-history.ts';
import { PrometheusServer } from './prometheus/server.ts';
import { queryHistory } from './query.ts';
import { HISTORY_TIERS } from './store/tiers.ts';

const SETTINGS = 'setting';
const PROMETHEUS = 'prometheus';
const prometheusSettingSchema = z.object({ url: z.string() });

export interface HistoryDeps extends Pick<HostContext, 'store' | 'clock'> {
  readonly history: MetricHistory;
}

/** Throws FailureError `noPrometheus`. */
export async function answerHistoryQuery(deps: HistoryDeps, question: HistoryQuery): Promise<HistoryBatch> {
  if (question.source === 'prometheus') return await askPrometheus(deps, question);
  return queryHistory(deps.history, question, deps.clock());
}

export async function historyCatalogue(deps: HistoryDeps): Promise<HistoryCatalogue> {
  const { history } = deps;
  const filed = (await history.store?.facts().catch(() => null))?.subjects ?? [];
  const clusterIds = deps.store.listClusters().map(({ clusterId }) => clusterId);
  const members = clusterIds.flatMap((clusterId) => membershipsOf(deps, clusterId));
  // These subjects' history may still be only in the flight records.
  const recorded = [...clusterIds, ...members.flatMap(({ nodeId, hostId }) => [nodeId, hostId])];
  const subjects = [...new Set([...filed, ...recorded, ...history.rings.subjects()])].sort();
  return {
    metrics: metricSubjectKinds.flatMap((kind) =>
      metricsOf(kind).map(([metric, { unit, help }]) => ({ kind, metric, unit, help })),
    ),
    subjects: subjects.flatMap((subject) => {
      const kind = metricSubjectKindOf(subject);
      return kind === null ? [] : [{ subject, kind, ...describe(deps, subject, members) }];
    }),
  };
}

/** Saves the address after the server has answered. Throws FailureError `prometheusFailed`. */
export async function setPrometheusUrl(
  { store }: HistoryDeps,
  url: string | null,
): Promise<{ version: string | null }> {
  if (url === null) {
    store.removeDocument(SETTINGS, PROMETHEUS);
    return { version: null };
  }
  const version = await new PrometheusServer(url).version();
  store.putDocument(SETTINGS, PROMETHEUS, { url });
  return { version };
}

export function prometheusUrl(deps: HistoryDeps): string | null {
  return deps.store.getDocument(SETTINGS, PROMETHEUS, prometheusSettingSchema)?.url ?? null;
}

function askPrometheus(deps: HistoryDeps, question: HistoryQuery): Promise<HistoryBatch> {
  const url = prometheusUrl(deps);
  if (url === null)
    throw new FailureError({
      kind: 'noPrometheus',
      message: 'No Prometheus server is configured as a history source.',
      nextStep: "Set its address, or use this console's own history.",
      remedies: [{ kind: 'setPrometheus' }],
    });
  return prometheusHistory(
    new PrometheusServer(url),
    question,
    (hostId) => deps.store.getHost(hostId)?.address ?? null,
  );
}

/** Yields OpenMetrics text in chunks. */
export async function* exportHistory(deps: HistoryDeps, period: Period): AsyncGenerator<string, void, void> {
  const { history, clock } = deps;
  const { subjects } = await historyCatalogue(deps);
  yield* formatOpenMetrics({ history, subjects, ...period, nowUnixMs: clock() });
}

/** `path`: of the history file. */
export async function historyStatus(deps: HistoryDeps, path: string): Promise<HistoryStatus> {
  const { history } = deps;
  const facts = await history.store?.facts().catch(() => null);
  const without = {
    state: 'unusable',
    notice: null,
    droppedSeconds: 0,
    waitingSeconds: 0,
    lastFailure: null,
  } as const;
  return {
    ...(history.store?.status ?? without),
    lateBatches: history.lateBatches,
    memoryBytes: history.rings.bytes,
    file: facts ? { path, bytes: facts.bytes, oldestUnixMs: facts.oldestUnixMs } : null,
    prometheusUrl: prometheusUrl(deps),
    tiers: HISTORY_TIERS.map(({ stepSeconds, keptSeconds }) => ({ stepSeconds, keptSeconds })),
  };
}

/** A subject's name, or its id if the name is forgotten. A former node or host also gets its membership period. */
function describe({ store }: HistoryDeps, subject: string, members: readonly MembershipPeriod[]) {
  const [id = '', ...mount] = subject.split(':');
  const named = (name: string) => ({ name: [name, ...mount].join(':') });
  const present = store.getHost(id) ?? store.getMember(id) ?? store.getCluster(id);
  const former = members.findLast(({ nodeId, hostId }) => nodeId === id || hostId === id);
  if (present || !former) return named(present?.name ?? id);
  const { joinedAtUnixMs, leftAtUnixMs } = former;
  return former.nodeId === id
    ? { ...named(former.name), joinedAtUnixMs, leftAtUnixMs }
    : { ...named(former.hostName), leftAtUnixMs };
}

export interface BackfillDeps extends HistoryDeps, Pick<HostContext, 'agents'> {
  readonly gaps: { fill(clusterId: string, period: Period): Promise<string[]>; loading(clusterId: string): Period[] };
}

/** Answers a query after the flight records have filled its gaps. Without a console, nothing else would fill them. */
export async function queryWithBackfill(deps: BackfillDeps, question: HistoryQuery): Promise<HistoryBatch> {
  const { store, agents, gaps } = deps;
  const isAsked = (id: string) => question.keys.some((key) => key.startsWith(`${id}/`));
  const members = store
    .listClusters()
    .flatMap(({ clusterId }) => store.listMembers(clusterId))
    .filter(({ clusterId, nodeId, hostId }) => [clusterId, nodeId, hostId].some(isAsked));
  const failed: string[] = [];
  for (const clusterId of new Set(members.map((one) => one.clusterId)))
    failed.push(...(await gaps.fill(clusterId, question)));
  const batch = await answerHistoryQuery(deps, question);
  const unread = members
    .filter(({ nodeId, hostId }) => failed.includes(nodeId) || agents.stateOf(hostId)?.kind !== 'ready')
    .map(({ name }) => name);
  if (unread.length === 0 || batch.notice !== null) return batch;
  return {
    ...batch,
    notice: `There may be gaps, because the flight record of ${formatList(unread)} cannot be read now.`,
  };
}
