/** A table of all hosts, the least healthy first or sorted by a column. Problems are described below a host's row. */
import { ArrowDown, ArrowUp } from 'lucide-react';
import { useState } from 'react';
import type { ClusterView, HostView } from '../../../../electron/contract/model/model.ts';
import { useHostHealths } from '../../../live/host-health.ts';
import { useNowInSeconds } from '../../../state/clock.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { buildHostRows, type HostRowData } from '../../../live/host-figures.ts';
import { type HostSort, sortedHostIds, worstFirstHostSort } from './host-order.ts';
import { HostRow } from './host-row.tsx';

const columns: readonly { by: HostSort['by'] | null; title: string }[] = [
  { by: 'health', title: 'health' },
  { by: 'name', title: 'host' },
  { by: null, title: 'reachable' },
  { by: null, title: 'nodes' },
  { by: 'cpu', title: 'CPU' },
  { by: 'memory', title: 'memory' },
  { by: 'disk', title: 'disk' },
  { by: 'fsync', title: 'sync latency' },
  { by: 'drives', title: 'drives' },
  { by: 'temperature', title: 'hottest' },
  { by: 'clock', title: 'clock' },
];

export function HostTable({ hosts, clusters }: { hosts: readonly HostView[]; clusters: readonly ClusterView[] }) {
  const [sort, setSort] = useState(worstFirstHostSort);
  const rows = buildHostRows(hosts, useHostHealths(), clusters);
  const order = useCalmOrder(rows, sort);
  const reached = useEngineConnected();
  const choose = (by: HostSort['by']) => setSort({ by, reversed: sort.by === by && !sort.reversed });
  return (
    <Card title="Hosts">
      <div className="overflow-x-auto">
        <table className="w-full border-collapse text-left whitespace-nowrap">
          <thead>
            <tr className="text-xs text-faint">
              {columns.map(({ by, title }) => (
                <th
                  key={title}
                  scope="col"
                  className="pr-3 font-medium"
                  aria-sort={by !== null && by === sort.by ? (sort.reversed ? 'ascending' : 'descending') : undefined}
                >
                  {by === null ? title : <SortButton title={title} by={by} sort={sort} onChoose={choose} />}
                </th>
              ))}
            </tr>
          </thead>
          {order.map((hostId) => {
            const row = rows.find(({ host }) => host.hostId === hostId);
            const isHeard = reached && row?.host.sample != null;
            return row && <HostRow key={hostId} {...row} reached={reached} isHeard={isHeard} />;
          })}
        </table>
      </div>
    </Card>
  );
}

function SortButton(props: {
  title: string;
  by: HostSort['by'];
  sort: HostSort;
  onChoose: (by: HostSort['by']) => void;
}) {
  const { title, by, sort, onChoose } = props;
  const chosen = sort.by === by;
  const Arrow = sort.reversed ? ArrowUp : ArrowDown;
  return (
    <button
      type="button"
      className={cn('flex items-center gap-0.5 py-1.5 hover:text-text', chosen && 'text-text')}
      onClick={() => onChoose(by)}
    >
      {title}
      <Arrow aria-hidden className={cn('size-3', !chosen && 'invisible')} />
    </button>
  );
}

const REORDER_INTERVAL_MS = 5_000;

/**
 * Sorts again only every few seconds, because rows that move each second are hard to read. Changes of health and new
 * hosts sort immediately.
 */
function useCalmOrder(rows: readonly HostRowData[], sort: HostSort): readonly string[] {
  const round = Math.floor(useNowInSeconds() / REORDER_INTERVAL_MS);
  const judged = rows.map(({ host, health }) => `${host.hostId} ${host.reachability.state} ${health?.level}`).join();
  const occasion = `${sort.by} ${sort.reversed} ${round} ${judged}`;
  const [order, setOrder] = useState({ occasion: '', hostIds: [] as readonly string[] });
  if (order.occasion === occasion) return order.hostIds;
  const hostIds = sortedHostIds(rows, sort);
  setOrder({ occasion, hostIds });
  return hostIds;
}
