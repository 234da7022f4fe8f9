/** What a cluster stores: keys, their changes and sizes, leases and locks. It is read from the whole cluster or from one node. */
import { Download, Upload } from 'lucide-react';
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { dataViews, dataViewIn } from '../../../route/data-places.ts';
import { goToQuery, useRouteQuery } from '../../../route/router.ts';
import { Button } from '../../../ui/button.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { ArchiveAccessProvider, ArchiveStatus } from './archive.tsx';
import { ChangesView } from './changes/changes-view.tsx';
import { ExportDialog } from './files/export-dialog.tsx';
import { ImportDialog } from './files/import-dialog.tsx';
import { KeysView, type ShownKeys } from './keys-view.tsx';
import { LeasesView } from './leases/leases-view.tsx';
import { LocksView } from './leases/locks-view.tsx';
import { ReadSourceSelect } from './no-majority.tsx';
import { SizesView } from './sizes-view.tsx';

export function DataTab({ cluster }: { cluster: ClusterView }) {
  return (
    <ArchiveAccessProvider>
      <Views cluster={cluster} />
    </ArchiveAccessProvider>
  );
}

function Views({ cluster }: { cluster: ClusterView }) {
  const view = dataViewIn(useRouteQuery());
  const [shown, onShown] = useState<ShownKeys | null>(null);
  const [asKnownBy, onNode] = useState<string | null>(null);
  const [open, setOpen] = useState<'export' | 'import' | null>(null);
  const source = { cluster, asKnownBy, onNode };
  const about = { clusterId: cluster.clusterId, clusterName: cluster.name };
  return (
    <div className="flex h-[max(480px,calc(100vh-166px))] flex-col gap-3">
      <div className="flex items-center gap-2">
        <SegmentedControl
          label="Show"
          value={view}
          options={dataViews}
          onChange={(next) => goToQuery({ view: next === 'keys' ? null : next, lease: null, lock: null })}
        />
        <ReadSourceSelect {...source} className="ml-auto" />
        <Button needsEngine size="sm" data-testid="keys-export" onClick={() => setOpen('export')}>
          <Download aria-hidden className="size-3.5" /> Export…
        </Button>
        <Button
          needsEngine
          size="sm"
          disabled={asKnownBy !== null}
          data-testid="keys-import"
          onClick={() => setOpen('import')}
        >
          <Upload aria-hidden className="size-3.5" /> Import…
        </Button>
      </div>
      <ArchiveStatus clusterId={cluster.clusterId} />
      {view === 'keys' && <KeysView {...source} onShown={onShown} />}
      {view === 'changes' && <ChangesView {...source} />}
      {view === 'sizes' && <SizesView {...source} />}
      {view === 'leases' && <LeasesView {...source} />}
      {view === 'locks' && <LocksView {...source} />}
      {open === 'export' && <ExportDialog {...about} {...{ asKnownBy, shown }} onClose={() => setOpen(null)} />}
      {open === 'import' && <ImportDialog {...about} onClose={() => setOpen(null)} />}
    </div>
  );
}
