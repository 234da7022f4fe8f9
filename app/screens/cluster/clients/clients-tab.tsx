/** Who calls the cluster, and for which keys: in the last minute, or in the period that is selected in the charts. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import {
  clientKey,
  clientName,
  isConsoleClient,
  sumCounts,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { describeClientLimitEffect } from '../../../../cluster-node/shared/contract/clients/client-limits.ts';
import { activeClientLimitsIn } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import type { ClientTrafficQuery, ClientTrafficReport } from '../../../../electron/contract/monitoring/clients.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import {
  type ClientReportTable,
  prefixSizesTable,
  type TrafficRanking,
  topPrefixSizes,
  topTrafficRows,
  trafficRankingNames,
  trafficTables,
} from '../../../../electron/shared/client-tables.ts';
import { openChangeDialog, openClientLimitDialog } from '../../../dialogs/requests.ts';
import { parsePeriodChoice } from '../../../live/period-choice.ts';
import { useRouteQuery } from '../../../route/router.ts';
import { engineCalls } from '../../../state/calls.ts';
import { toEngineTime } from '../../../state/clock.ts';
import { isAllowed } from '../../../state/person.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatClock, formatCount, formatTimestamp } from '../../../words/format.ts';
import { LazyClusterCharts } from '../lazy-charts.tsx';

const ROWS = 10;
const REQUEST_ROWS = 5;
const AGAIN_MS = 3000;
const PAST_PERIOD_HELP = 'Each node keeps only the three busiest entries per table for every five seconds.';

export function ClientsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const [by, setBy] = useState<TrafficRanking>('calls');
  const [chosen, setChosen] = useState('');
  const node = cluster.nodes.find(({ nodeId }) => nodeId === chosen);
  const choice = parsePeriodChoice(useRouteQuery());
  const period = choice.kind === 'fixed' ? { fromUnixMs: choice.fromUnixMs, toUnixMs: choice.toUnixMs } : undefined;
  const { report, failure } = useTraffic({ clusterId, nodeId: node?.nodeId, period });
  const nodeOptions = cluster.nodes.map(({ nodeId, name }) => ({ value: nodeId, label: name }));
  return (
    <>
      <ActiveLimits cluster={cluster} />
      <div className="flex flex-wrap items-center gap-2">
        <p className="min-w-48 flex-1 text-dim" title={period && PAST_PERIOD_HELP}>
          {period
            ? `${formatTimestamp(period.fromUnixMs)} to ${formatClock(period.toUnixMs)}; totals may be too low`
            : 'Last minute'}
          {report && <IncompleteNote report={report} asked={node ? [node] : cluster.nodes} />}
        </p>
        <SegmentedControl
          label="Requests to"
          value={node?.nodeId ?? ''}
          options={[{ value: '', label: 'All nodes' }, ...nodeOptions]}
          onChange={setChosen}
        />
        <SegmentedControl
          label="Sort by"
          value={by}
          options={trafficRankingNames.map((value) => ({
            value,
            label: `Most ${value === 'calls' ? 'requests' : value}`,
          }))}
          onChange={setBy}
        />
      </div>
      <FailureNote failure={failure} />
      {report ? (
        <Lists report={topTrafficRows(report, { by, count: ROWS })} clusterId={clusterId} />
      ) : (
        !failure && <BusyIndicator className="surface h-28 justify-center">Loading…</BusyIndicator>
      )}
      {isAllowed('clients.sizes') && <Sizes clusterId={clusterId} />}
      <LazyClusterCharts cluster={cluster} only="clients" />
    </>
  );
}

/** Whose figures are missing, or partial because the node started within the period. The tooltip gives the reasons. */
function IncompleteNote({ report, asked }: { report: ClientTrafficReport; asked: ClusterView['nodes'] }) {
  const { countedBy, notKnown, fromUnixMs, toUnixMs } = report;
  const notes = asked.flatMap(({ name, sample }) => {
    if (!countedBy.includes(name)) return `${name} missing`;
    return sample && sample.startedAtUnixMs > fromUnixMs && sample.startedAtUnixMs < toUnixMs ? `${name} partial` : [];
  });
  return (
    <span className="ml-3 text-warn" title={notKnown.join('\n')}>
      {notKnown.length > 0 && `Figures: ${notes.join(', ') || 'partial'}`}
    </span>
  );
}

/** Polls the last minute's traffic, and keeps the previous result on the screen meanwhile. */
function useTraffic(question: ClientTrafficQuery) {
  const live = question.period === undefined && { refetchInterval: AGAIN_MS, placeholderData: keepPreviousData };
  const { data = null, error } = useQuery({
    ...engineCalls.clients.traffic.queryOptions({ input: question }),
    ...live,
  });
  // After a failed request, drop the previous report, which is out of date.
  return { report: error === null ? data : null, failure: error };
}

function Lists({ report, clusterId }: { report: ClientTrafficReport; clusterId: string }) {
  const { clients, holdings, methods, prefixes, slowest, largest } = trafficTables(report, (at) => formatClock(at));
  const empty = report.countedBy.length > 0 ? 'None.' : 'Unknown.';
  return (
    <>
      <ListCard table={withRates(clients, report)} {...{ empty, clusterId }} />
      <ListCard table={holdings} empty={report.holdings ? 'None.' : 'Unknown.'} clusterId={clusterId} />
      <div className="grid gap-3 min-[1220px]:grid-cols-2">
        <ListCard table={methods} empty={empty} />
        <ListCard table={prefixes} empty={empty} />
      </div>
      <div className="grid gap-3 min-[1700px]:grid-cols-2">
        {[slowest, largest].map((table) => (
          <ListCard key={table.title} table={{ ...table, rows: table.rows.slice(0, REQUEST_ROWS) }} empty={empty} />
        ))}
      </div>
    </>
  );
}

/** Adds a column with requests per second, the unit in which limits are set. */
function withRates(
  table: ClientReportTable,
  { clients, fromUnixMs, toUnixMs }: ClientTrafficReport,
): ClientReportTable {
  const column = table.headers.indexOf('requests') + 1;
  const rates = clients.map((client) => {
    const rate = (sumCounts(client.calls) * 1000) / Math.max(1000, toUnixMs - fromUnixMs);
    return rate > 0 && rate < 1 ? '<1' : formatCount(Math.round(rate));
  });
  return {
    ...table,
    headers: table.headers.toSpliced(column, 0, 'per second'),
    rows: table.rows.map((row, at) => row.toSpliced(column, 0, rates[at] ?? '')),
  };
}

/** This makes a node scan all its keys, so it is not refreshed automatically. */
function Sizes({ clusterId }: { clusterId: string }) {
  const {
    data,
    error: failure,
    isFetching,
    dataUpdatedAt,
    refetch,
  } = useQuery(engineCalls.clients.sizes.queryOptions({ input: { clusterId } }));
  const value = failure === null ? data : undefined;
  const unknown = ['Unknown.', ...(value?.notKnown ?? []), failure?.message ?? ''].join(' ');
  const empty = value?.sizes ? 'No keys.' : unknown;
  return (
    <ListCard
      table={prefixSizesTable(topPrefixSizes(value?.sizes ?? [], ROWS))}
      empty={isFetching ? 'Counting…' : empty}
      aside={
        <>
          {value?.sizes &&
            `${value.notKnown.join(' ')} at ${formatClock(toEngineTime(dataUpdatedAt))}, without history `}
          <Button
            needsEngine
            variant="ghost"
            size="sm"
            className="-my-1.5"
            disabled={isFetching}
            onClick={() => void refetch()}
          >
            Count again
          </Button>
        </>
      }
    />
  );
}

const figures = [
  'requests',
  'per second',
  'received',
  'sent',
  'took',
  'keys',
  'size',
  'connections',
  'watches',
  'leases',
  'buffered',
];
/** For texts that clients choose, which may be long. */
const WRAPS = 'min-w-28 whitespace-normal [overflow-wrap:anywhere]';
const classes = {
  prefix: `${WRAPS} font-mono text-xs`,
  certificate: `${WRAPS} min-w-36`,
  client: WRAPS,
  user: WRAPS,
  errors: 'whitespace-normal',
};

/** `empty` is shown in place of a table without rows. With `clusterId`, each client has a button to limit it. */
function ListCard(props: { table: ClientReportTable; empty: string; aside?: ReactNode; clusterId?: string }) {
  const { title, rows } = props.table;
  return (
    <Card title={title} aside={props.aside}>
      {rows.length === 0 ? (
        <p className="py-1 text-faint">{props.empty}</p>
      ) : (
        <ScrollRegion label={`${title}, table`} className="overflow-x-auto">
          <Table
            className="whitespace-nowrap"
            rows={[...rows.keys()]}
            columns={columnsOf(props.table)}
            {...(props.clusterId && props.table.clients && limitButtons(props.table, props.clusterId))}
            {...{ classes, figures }}
          />
        </ScrollRegion>
      )}
    </Card>
  );
}

function columnsOf({ headers, rows, hasErrors = [] }: ClientReportTable): TableColumns<number, ReactNode> {
  const renderCell = (at: number, row: number) => (
    <bdi className={cn(hasErrors[row] && at === headers.length - 1 && 'text-bad')}>{rows[row]?.[at]}</bdi>
  );
  return Object.fromEntries(headers.map((title, at) => [title, (row: number) => renderCell(at, row)]));
}

function limitButtons({ clients = [] }: ClientReportTable, clusterId: string) {
  const renderActions = (row: number) => {
    const client = clients[row];
    if (client === undefined || client.address === '' || isConsoleClient(client)) return null;
    const name = clientName(client);
    return (
      <Button
        needs="clientLimit"
        variant="ghost"
        size="sm"
        className="-my-1.5"
        writes="service"
        aria-label={`Limit ${name}`}
        onClick={() => openClientLimitDialog(clusterId, name)}
      >
        Limit…
      </Button>
    );
  };
  return { renderActions, keyOf: (row: number) => (clients[row] ? clientKey(clients[row]) : '') };
}

/** The operator's limits on clients, each with a button that removes it. Omits the one that the header offers to remove. */
function ActiveLimits({ cluster: { clusterId, nodes, wayOut } }: { cluster: ClusterView }) {
  const [advised] = wayOut?.remedies ?? [];
  const limits = activeClientLimitsIn(nodes.map(({ sample }) => sample?.serving)).filter(
    ({ client }) => advised?.kind !== 'unlimitClient' || advised.client !== client,
  );
  return limits.map((limit) => (
    <div key={limit.client} className="flex items-center justify-between gap-3 rounded-md bg-warnwash px-3.5 py-1.5">
      <p className="[overflow-wrap:anywhere]">{describeClientLimitEffect(limit)}</p>
      <Button
        needs="clientUnlimit"
        size="sm"
        writes="duties"
        onClick={() => openChangeDialog({ kind: 'clientUnlimit', clusterId, client: limit.client })}
      >
        Remove the limit…
      </Button>
    </div>
  ));
}
