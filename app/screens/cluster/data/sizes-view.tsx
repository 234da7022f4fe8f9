/** Where the bytes are: the folders below a prefix by size. A click goes one level down. */
import { useQuery } from '@tanstack/react-query';
import { ChevronRight, Folder, RotateCw } from 'lucide-react';
import { type ComponentProps, type ReactNode, useState } from 'react';
import { formatBytes, pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { KeySizes } from '../../../../electron/contract/keys/key-search.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import { type KeySizeRow, keySizeColumns, keySizeRows } from '../../../../electron/shared/tables.ts';
import { linkToKey } from '../../../route/data-places.ts';
import { engineCalls } from '../../../state/calls.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { Bar } from '../../../ui/figures.tsx';
import { IconActionButton } from '../../../ui/icon-action.tsx';
import { Link } from '../../../ui/link.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatCount } from '../../../words/format.ts';
import { keyDelimiters } from './folders.ts';
import { type KeyReadSource, ReadSourceNotices } from './no-majority.tsx';
import { PaneFooter, KeyRowName } from './panes.tsx';

export function KeySizesView(source: KeyReadSource) {
  const { clusterId } = source.cluster;
  /** The folders that were opened, each with its whole prefix. */
  const [path, setPath] = useState<readonly string[]>([]);
  const [delimiter, setDelimiter] = useState<string>(keyDelimiters[0]);
  const prefix = path.at(-1) ?? '';
  const input = { clusterId, asKnownBy: source.asKnownBy, revision: null, prefix, delimiter };
  const { data, error, isFetching, refetch } = useQuery(engineCalls.keys.sizes.queryOptions({ input }));
  const sizes = error === null ? data : undefined;
  return (
    <div className="surface flex min-h-0 flex-1 flex-col overflow-hidden" data-testid="key-sizes">
      <div className="flex items-center gap-2 border-b border-line px-2 py-1.5 text-xs text-dim">
        <nav aria-label="Parent prefixes" className="mr-auto flex min-w-0 flex-wrap items-center">
          {['', ...path].map((folder, at) => (
            <span key={folder} className="flex items-center">
              {at > 0 && <ChevronRight aria-hidden className="size-3.5 text-faint" />}
              <Button
                variant="ghost"
                size="sm"
                className="max-w-56 aria-[current]:text-text"
                aria-current={folder === prefix ? 'location' : undefined}
                onClick={() => setPath(path.slice(0, at))}
              >
                {at === 0 ? 'All keys' : <KeyRowName text={folder.slice(path[at - 2]?.length ?? 0)} />}
              </Button>
            </span>
          ))}
        </nav>
        <span className="shrink-0">Delimiter</span>
        <SegmentedControl
          label="Delimiter"
          value={delimiter}
          options={keyDelimiters.map((value) => ({ value, label: `\u2002${value}\u2002` }))}
          onChange={(next) => {
            setDelimiter(next);
            setPath([]);
          }}
        />
      </div>
      <ReadSourceNotices {...source} error={error} onAgain={() => void refetch()} />
      {sizes === undefined && error === null && <BusyIndicator className="p-4">Calculating sizes…</BusyIndicator>}
      {sizes?.total.keys === 0 && <p className="p-4 text-dim">There are no keys here.</p>}
      {sizes !== undefined && sizes.total.keys > 0 && (
        <SizeTable {...{ sizes, prefix, clusterId }} onOpen={(folder) => setPath([...path, folder])} />
      )}
      {sizes !== undefined && (
        <PaneFooter>
          <span className="text-dim">
            {formatBytes(sizes.total.bytes)} in {pluralizeWithCommas(sizes.total.keys, 'key')}
          </span>
          <span className="ml-auto truncate">
            Sizes at revision {formatCount(sizes.revision)}. They exclude history, which also counts towards the quota.
          </span>
          <IconActionButton
            icon={RotateCw}
            label="Recalculate"
            needsEngine
            disabled={isFetching}
            onClick={() => void refetch()}
          />
        </PaneFooter>
      )}
    </div>
  );
}

function SizeTable(props: { sizes: KeySizes; prefix: string; clusterId: string; onOpen: (folder: string) => void }) {
  return (
    <ScrollRegion label="Sizes by prefix" className="min-h-0 overflow-y-auto px-3.5 -outline-offset-2">
      <Table
        rows={keySizeRows(props.sizes)}
        columns={columnsOf(props)}
        classes={{ prefix: 'w-1/3 max-w-0', size: 'w-24 font-medium', 'per key': 'w-24 text-dim', keys: 'w-32' }}
        figures={['size', 'per key', 'keys']}
        keyOf={(one) => one.name}
      />
    </ScrollRegion>
  );
}

function columnsOf({
  sizes,
  prefix,
  clusterId,
  onOpen,
}: ComponentProps<typeof SizeTable>): TableColumns<KeySizeRow, ReactNode> {
  return {
    prefix: (one) =>
      one.prefix === undefined ? (
        <span className="text-dim">{one.name}</span>
      ) : (
        <button
          type="button"
          className="flex w-full items-center gap-2 text-left hover:underline"
          onClick={() => onOpen(one.name)}
        >
          <Folder aria-hidden className="size-3.5 shrink-0 text-accent" />
          <KeyRowName text={one.prefix.slice(prefix.length)} />
        </button>
      ),
    size: keySizeColumns.size,
    share: (one) => <ShareBar share={one.bytes / sizes.total.bytes} />,
    'per key': (one) => formatBytes(Math.round(one.bytes / one.keys)),
    keys: (one) => (
      <Link href={linkToKey(clusterId, one.prefix ?? prefix)}>{pluralizeWithCommas(one.keys, 'key')}</Link>
    ),
  };
}

function ShareBar({ share }: { share: number }) {
  return (
    <span className="flex items-center gap-2">
      <Bar ratio={share} className="h-2 flex-1 bg-raise" fill="min-w-0.5 bg-accent" />
      <span className="w-12 text-right text-xs text-dim">{share < 0.01 ? '< 1' : Math.round(share * 100)} %</span>
    </span>
  );
}
