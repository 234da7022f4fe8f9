/** Who calls the cluster, and for which keys: in the last minute, or in the period that is selected in the charts. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import {
  type ClientsSample,
  clientKey,
  clientName,
  failuresIn,
  isConsole,
  RECENT_CALLS_MS,
  totalOf,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type ClientTable,
  firstOf,
  firstSizes,
  type Ranking,
  rankingNames,
  sizesTable,
  trafficTables,
} from '../../../../electron/contract/client-tables.ts';
import type { TrafficQuestion, TrafficReport } from '../../../../electron/contract/clients.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import type { Period } from '../../../../electron/contract/period.ts';
import { type Columns } from '../../../../electron/contract/tables.ts';
import { choiceSettings, parseChoice, usualChoice } from '../../../live/period-choice.ts';
import { goToQuery, useRouteQuery } from '../../../route/router.ts';
import { calls } from '../../../state/calls.ts';
import { engineTime } from '../../../state/clock.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { KeyFigure, KeyFigureRow } from '../../../ui/key-figure.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { Segmented } from '../../../ui/segmented.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatClock, formatCount, formatDate, formatMs } from '../../../words/format.ts';
import { LazyCharts } from '../lazy-charts.tsx';
import { askLimit } from '../../../actions/requests.ts';
import { ActiveLimits } from './active-limits.tsx';

const ROWS = 10;
const REQUEST_ROWS = 5;
const AGAIN_MS = 3000;

export function ClientsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const [by, setBy] = useState<Ranking>('calls');
  const [chosen, setChosen] = useState('');
  const node = cluster.nodes.find(({ nodeId }) => nodeId === chosen);
  const choice = parseChoice(useRouteQuery());
  const period = choice.kind === 'fixed' ? { fromUnixMs: choice.fromUnixMs, toUnixMs: choice.toUnixMs } : undefined;
  const { report, failure } = useTraffic({ clusterId, nodeId: node?.nodeId, period });
  const nodeOptions = cluster.nodes.map(({ nodeId, name }) => ({ value: nodeId, label: name }));
  return (
    <>
      <ClientFigures cluster={node ? { ...cluster, nodes: [node] } : cluster} />
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5 text-xs text-dim">
        <PeriodLine period={period} />
        <Segmented
          label="Requests to"
          value={node?.nodeId ?? ''}
          options={[{ value: '', label: 'All nodes' }, ...nodeOptions]}
          onChange={setChosen}
        />
        <Segmented
          label="Sort by"
          value={by}
          options={rankingNames.map((value) => ({ value, label: `Most ${value === 'calls' ? 'requests' : value}` }))}
          onChange={setBy}
        />
      </div>
      <ActiveLimits cluster={cluster} />
      <FailureNote failure={failure} />
      {report?.notKnown.map((text) => (
        <p key={text} className="rounded-md bg-warnwash px-3.5 py-1.5 text-warn">
          {text}
        </p>
      ))}
      <div className="grid gap-3.5 min-[1220px]:grid-cols-2">
        <Lists report={report && firstOf(report, { by, count: ROWS })} clusterId={clusterId} />
      </div>
      <LazyCharts cluster={cluster} only="clients" />
    </>
  );
}

/** The last minute is asked for again a while after each answer, and stays on the screen meanwhile. */
function useTraffic(question: TrafficQuestion) {
  const live = question.period === undefined && { refetchInterval: AGAIN_MS, placeholderData: keepPreviousData };
  const { data = null, error } = useQuery({ ...calls.clients.traffic.queryOptions({ input: question }), ...live });
  // After a failure, the answer before it is out of date.
  return { report: error === null ? data : null, failure: error };
}

function PeriodLine({ period }: { period: Period | undefined }) {
  if (period === undefined)
    return <p className="mr-auto">Showing the last minute. Drag over a chart to select another period.</p>;
  const { fromUnixMs, toUnixMs } = period;
  return (
    <p className="mr-auto">
      {formatDate(fromUnixMs)} {formatClock(fromUnixMs)} to {formatClock(toUnixMs)}: totals may be too low, because each
      node keeps only the three busiest entries per table for every five seconds.{' '}
      <Button look="ghost" size="sm" onClick={() => goToQuery(choiceSettings(usualChoice))}>
        Show the last minute
      </Button>
    </p>
  );
}

const nothing = { fromUnixMs: 0, toUnixMs: 0, clients: [], methods: [], prefixes: [], slowest: [], largest: [] };

function Lists({ report, clusterId }: { report: TrafficReport | null; clusterId: string }) {
  const tables = trafficTables(report ?? { ...nothing, countedBy: [], notKnown: [] }, (at) => formatClock(at));
  const empty = report?.countedBy.length ? 'No requests.' : 'Unknown.';
  const wide = 'max-[1700px]:col-span-full';
  const few = (table: ClientTable) => ({ ...table, rows: table.rows.slice(0, REQUEST_ROWS) });
  return (
    <>
      <ListCard table={tables.clients} empty={empty} className={wide} clusterId={clusterId} />
      <ListCard
        table={tables.holdings}
        empty={report?.holdings ? 'No client has a connection, watch or lease.' : 'Unknown.'}
        className={wide}
        clusterId={clusterId}
      />
      <ListCard table={tables.methods} empty={empty} className="col-span-full" />
      <ListCard table={tables.prefixes} empty={empty} />
      <Sizes clusterId={clusterId} />
      <ListCard table={few(tables.slowest)} empty={empty} className={wide} />
      <ListCard table={few(tables.largest)} empty={empty} className={wide} />
    </>
  );
}

/** A node goes through all its keys for this, so it is not repeated by itself. */
function Sizes({ clusterId }: { clusterId: string }) {
  const {
    data,
    error: failure,
    isFetching,
    dataUpdatedAt,
    refetch,
  } = useQuery(calls.clients.sizes.queryOptions({ input: { clusterId } }));
  const value = failure === null ? data : undefined;
  const unknown = ['Unknown.', ...(value?.notKnown ?? []), failure?.message ?? ''].join(' ');
  const empty = value?.sizes ? 'No keys.' : unknown;
  return (
    <ListCard
      table={sizesTable(firstSizes(value?.sizes ?? [], ROWS))}
      empty={isFetching ? 'Counting…' : empty}
      aside={
        <>
          {value?.sizes && `${value.notKnown.join(' ')} at ${formatClock(engineTime(dataUpdatedAt))}, without history `}
          <Button
            needsEngine
            look="ghost"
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

/** What the client ports of the cluster's nodes do now. */
function ClientFigures({ cluster }: { cluster: ClusterView }) {
  const counting = cluster.nodes.flatMap(({ sample }) => sample?.clients ?? []);
  const sum = (figure: (clients: ClientsSample) => number) =>
    counting.length === 0 ? null : formatCount(counting.reduce((total, one) => total + figure(one), 0));
  return (
    <KeyFigureRow isCurrent={useEngineReached()}>
      <RequestFigures cluster={cluster} />
      <KeyFigure term="Refused handshakes" note={`in ${formatDuration(RECENT_CALLS_MS)}`}>
        {sum(({ recent }) => totalOf(recent.refusedHandshakes))}
      </KeyFigure>
      <KeyFigure term="Connections">{sum(({ connections }) => connections)}</KeyFigure>
      <KeyFigure term="Watchers">{sum(({ watchers }) => watchers)}</KeyFigure>
    </KeyFigureRow>
  );
}

export function RequestFigures({ cluster, href }: { cluster: ClusterView; href?: string }) {
  const { nodes, health, clients } = cluster;
  const counting = nodes.flatMap(({ sample }) => sample?.clients ?? []);
  const recently = (count: (recent: ClientsSample['recent']) => number) =>
    counting.reduce((sum, { recent }) => sum + count(recent), 0);
  const perSecond = (count: number) => formatCount(Math.ceil((count * 1000) / RECENT_CALLS_MS));
  const failed = recently(({ calls }) => failuresIn(calls));
  // Clients that cannot connect make no requests. An aborted handshake alone is no finding.
  const isShutOut = (clients?.findings.length ?? 0) > 0;
  const errors = failed > 0 ? `${perSecond(failed)} failed` : isShutOut ? 'clients failing' : null;
  const p99s = nodes.flatMap(({ sample }) => sample?.callLatency?.p99Ms ?? []);
  const isKnown = counting.length > 0;
  return (
    <>
      <KeyFigure
        term={
          isKnown && counting.length < nodes.length
            ? `Requests at ${counting.length} of ${nodes.length} nodes`
            : 'Requests'
        }
        href={href}
        note={`/s · ${errors ?? 'no errors'}`}
        tone={errors !== null && (health.level === 'bad' || health.level === 'warn') ? health.level : undefined}
      >
        {isKnown ? perSecond(recently(({ calls }) => totalOf(calls))) : null}
      </KeyFigure>
      <KeyFigure term="Latency, p99" href={href} note={p99s.length === 0 ? '' : 'ms'}>
        {p99s.length > 0 ? formatMs(Math.max(...p99s)) : isKnown ? '–' : null}
      </KeyFigure>
    </>
  );
}

const figures = [
  'requests',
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
  errors: WRAPS,
};

/** `empty` is shown in place of a table without rows. With `clusterId`, each client has a button to limit it. */
function ListCard(props: {
  table: ClientTable;
  empty: string;
  aside?: ReactNode;
  className?: string;
  clusterId?: string;
}) {
  const { title, rows } = props.table;
  return (
    <Card title={title} aside={props.aside} className={props.className ?? ''}>
      {rows.length === 0 ? (
        <p className="py-1 text-faint">{props.empty}</p>
      ) : (
        <ScrollRegion label={`${title}, table`} className="overflow-x-auto">
          <Table
            className="whitespace-nowrap"
            rows={[...rows.keys()]}
            columns={columnsOf(props.table)}
            {...(props.clusterId && limitButtons(props.table, props.clusterId))}
            {...{ classes, figures }}
          />
        </ScrollRegion>
      )}
    </Card>
  );
}

function columnsOf({ headers, rows, hasErrors = [] }: ClientTable): Columns<number, ReactNode> {
  const renderCell = (at: number, row: number) => (
    <bdi className={cn(hasErrors[row] && at === headers.length - 1 && 'text-bad')}>{rows[row]?.[at]}</bdi>
  );
  return Object.fromEntries(headers.map((title, at) => [title, (row: number) => renderCell(at, row)]));
}

function limitButtons({ clients = [] }: ClientTable, clusterId: string) {
  const renderActions = (row: number) => {
    const client = clients[row];
    if (client === undefined || client.address === '' || isConsole(client)) return null;
    const name = clientName(client);
    return (
      <Button
        needsEngine
        look="ghost"
        size="sm"
        className="-my-1.5"
        aria-label={`Limit ${name}`}
        onClick={() => askLimit(clusterId, name)}
      >
        Limit…
      </Button>
    );
  };
  return { renderActions, keyOf: (row: number) => (clients[row] ? clientKey(clients[row]) : '') };
}
