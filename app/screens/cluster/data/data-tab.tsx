/** What a cluster stores: keys, their changes and sizes, leases and locks. It is read from the whole cluster or from one node. */
import { Download, Upload } from 'lucide-react';
import { use, useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { dataTabViews, dataTabViewInQuery } from '../../../route/data-places.ts';
import { goToQuery, useRouteQuery } from '../../../route/router.ts';
import { Button } from '../../../ui/button.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { ArchiveAccessProvider, ArchiveQueryStatus } from './archive.tsx';
import { KeyChangesView } from './changes/changes-view.tsx';
import { ExportKeyValuesDialog } from './files/export-dialog.tsx';
import { ImportKeyValuesDialog } from './files/import-dialog.tsx';
import { KeysView, type ShownKeys } from './keys-view.tsx';
import { LeasesView } from './leases/leases-view.tsx';
import { LocksView } from './leases/locks-view.tsx';
import { ReadSourceSelect } from './no-majority.tsx';
import { KeySizesView } from './sizes-view.tsx';
import { WriteObstacles } from '../../../ui/write-obstacles.ts';

export function DataTab({ cluster }: { cluster: ClusterView }) {
  return (
    <ArchiveAccessProvider>
      <Views cluster={cluster} />
    </ArchiveAccessProvider>
  );
}

function Views({ cluster }: { cluster: ClusterView }) {
  const view = dataTabViewInQuery(useRouteQuery());
  const [shown, onShown] = useState<ShownKeys | null>(null);
  const [asKnownBy, onNode] = useState<string | null>(null);
  const [open, setOpen] = useState<'export' | 'import' | null>(null);
  const closed = use(WriteObstacles).data;
  const source = { cluster, asKnownBy, onNode };
  const about = { clusterId: cluster.clusterId, clusterName: cluster.name };
  return (
    <div className="flex h-[max(480px,calc(100vh-166px))] flex-col gap-3">
      <div className="flex items-center gap-2">
        <SegmentedControl
          label="Show"
          value={view}
          options={dataTabViews}
          onChange={(next) => goToQuery({ view: next === 'keys' ? null : next, lease: null, lock: null, filter: null })}
        />
        <ReadSourceSelect {...source} className="ml-auto" />
        <Button needsEngine size="sm" data-testid="keys-export" onClick={() => setOpen('export')}>
          <Download aria-hidden className="size-3.5" /> Export…
        </Button>
        <Button
          needs="keys.import"
          size="sm"
          disabled={asKnownBy !== null}
          writes="data"
          data-testid="keys-import"
          onClick={() => setOpen('import')}
        >
          <Upload aria-hidden className="size-3.5" /> Import…
        </Button>
      </div>
      {closed && (
        <p className="text-dim" data-testid="read-only">
          {closed}
        </p>
      )}
      <ArchiveQueryStatus clusterId={cluster.clusterId} />
      {view === 'keys' && <KeysView {...source} onShown={onShown} />}
      {view === 'changes' && <KeyChangesView {...source} />}
      {view === 'sizes' && <KeySizesView {...source} />}
      {view === 'leases' && <LeasesView {...source} />}
      {view === 'locks' && <LocksView {...source} />}
      {open === 'export' && (
        <ExportKeyValuesDialog {...about} {...{ asKnownBy, shown }} onClose={() => setOpen(null)} />
      )}
      {open === 'import' && <ImportKeyValuesDialog {...about} onClose={() => setOpen(null)} />}
    </div>
  );
}
