/** The lists of who calls a cluster, as the command line and the console show them. */
import {
  type Client,
  type ClientUsage,
  callOutcomes,
  clientName,
  handshakeRefusals,
  callOutcomeNames,
  handshakeRefusalNames,
  sumCounts,
  type ApiUsage,
} from '../../cluster-node/shared/contract/clients/client-calls.ts';
import { topResourceUsers } from '../../cluster-node/shared/contract/clients/resource-use.ts';
import {
  type NotableRequest,
  type PrefixSizes,
  rankRows,
  trafficRankings,
} from '../../cluster-node/shared/contract/clients/traffic.ts';
import { formatBytes, formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { ClientTrafficReport } from '../contract/monitoring/clients.ts';

export type TrafficRanking = keyof typeof trafficRankings;
export const trafficRankingNames = Object.keys(trafficRankings) as TrafficRanking[];

export interface ClientReportTable {
  readonly title: string;
  readonly headers: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** For each row: whether its last cell reports errors. */
  readonly hasErrors?: readonly boolean[];
  /** For each row: its client. */
  readonly clients?: readonly Client[];
}

const counts = new Intl.NumberFormat('en-US');

/** The first `count` rows of each list. */
export function topTrafficRows(
  report: ClientTrafficReport,
  { by, count }: { readonly by: TrafficRanking; readonly count: number },
) {
  const first = <Row extends ApiUsage>(rows: readonly Row[]) => rankRows(rows, trafficRankings[by]).slice(0, count);
  return {
    ...report,
    clients: first(report.clients),
    methods: first(report.methods),
    prefixes: first(report.prefixes),
    slowest: report.slowest.slice(0, count),
    largest: report.largest.slice(0, count),
    ...(report.holdings && { holdings: topResourceUsers(report.holdings, count).slice(0, count) }),
  };
}

export function trafficTables(report: ClientTrafficReport, timeOf: (unixMs: number) => string) {
  const usage = ['requests', 'received', 'sent', 'errors'];
  const requests = (title: string, list: readonly NotableRequest[]): ClientReportTable => ({
    title,
    headers: ['at', 'method', 'prefix', 'client', 'took', 'received', 'sent', 'outcome'],
    rows: list.map((one) => [
      timeOf(report.toUnixMs - one.agoMs),
      one.method,
      one.prefix === null ? '–' : prefixName(one.prefix),
      clientName(one.client),
      formatDuration(one.tookMs),
      formatBytes(one.receivedBytes),
      formatBytes(one.sentBytes),
      callOutcomes[one.outcome].text,
    ]),
    hasErrors: list.map(({ outcome }) => outcome !== 'ok'),
  });
  return {
    clients: {
      title: 'Clients',
      headers: ['address', 'certificate', 'user', ...usage],
      rows: report.clients.map((one) => [
        one.address || '(all others)',
        one.certificate ?? (hasOnlyFailedToConnect(one) ? '(failed to connect)' : '–'),
        one.user ?? '–',
        ...cellsOf(one),
      ]),
      hasErrors: report.clients.map(hasErrors),
      clients: report.clients,
    },
    holdings: {
      title: 'Resources held by clients',
      headers: ['address', 'certificate', 'user', 'connections', 'watches', 'leases', 'buffered'],
      rows: (report.holdings ?? []).map((one) => [
        one.address,
        one.certificate ?? '–',
        one.user ?? '–',
        ...[one.connections, one.watches, one.leases].map((count) => counts.format(count)),
        formatBytes(one.bufferedBytes),
      ]),
      clients: report.holdings ?? [],
    },
    methods: {
      title: 'Methods',
      headers: ['method', ...usage],
      rows: report.methods.map((one) => [one.method, ...cellsOf(one)]),
      hasErrors: report.methods.map(hasErrors),
    },
    prefixes: {
      title: 'Prefixes by traffic',
      headers: ['prefix', ...usage],
      rows: report.prefixes.map((one) => [prefixName(one.prefix), ...cellsOf(one)]),
      hasErrors: report.prefixes.map(hasErrors),
    },
    slowest: requests('Slowest requests', report.slowest),
    largest: requests('Largest requests', report.largest),
  } satisfies Record<string, ClientReportTable>;
}

/** The first `count` prefixes. The others share one last row, so that the rows add up to the whole. */
export function topPrefixSizes(sizes: PrefixSizes, count: number): PrefixSizes {
  const rest = sizes.slice(count);
  const sum = (figure: 'keys' | 'bytes') => rest.reduce((total, row) => total + row[figure], 0);
  return rest.length === 0
    ? sizes
    : [...sizes.slice(0, count), { prefix: null, keys: sum('keys'), bytes: sum('bytes') }];
}

export function prefixSizesTable(sizes: PrefixSizes): ClientReportTable {
  return {
    title: 'Prefixes by size',
    headers: ['prefix', 'keys', 'size'],
    rows: sizes.map(({ prefix, keys, bytes }) => [prefixName(prefix), counts.format(keys), formatBytes(bytes)]),
  };
}

function prefixName(prefix: string | null): string {
  return prefix === null ? '(all others)' : prefix || '(no prefix)';
}

/** Nodes count failed connections by address alone, so these get a row of their own beside the named clients. */
const hasOnlyFailedToConnect = (row: ClientUsage) =>
  sumCounts(row.refusedHandshakes) > 0 && sumCounts(row.calls) + row.receivedBytes + row.sentBytes === 0;

type UsageRow = ApiUsage & Partial<Pick<ClientUsage, 'refusedHandshakes'>>;

const hasErrors = (row: UsageRow) => errorsOf(row).length > 0;

function errorsOf(row: UsageRow) {
  const errors = [
    ...callOutcomeNames
      .filter((name) => name !== 'ok' && name !== 'cancelled')
      .map((name) => ({ count: row.calls[name] ?? 0, text: callOutcomes[name].text })),
    ...handshakeRefusalNames.map((name) => ({
      count: row.refusedHandshakes?.[name] ?? 0,
      text: `not connected (${handshakeRefusals[name].text})`,
    })),
  ];
  return rankRows(errors, ({ count }) => count).filter(({ count }) => count > 0);
}

function cellsOf(row: UsageRow): string[] {
  const reported = errorsOf(row);
  return [
    counts.format(trafficRankings.calls(row)),
    formatBytes(row.receivedBytes),
    formatBytes(row.sentBytes),
    reported.map(({ count, text }) => `${counts.format(count)} ${text}`).join(', ') || '–',
  ];
}
