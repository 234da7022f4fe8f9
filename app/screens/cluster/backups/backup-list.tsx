/** The backups that this console has taken of a cluster. */
import { useState } from 'react';
import { formatBytes } from '../../../../cluster-node/contract/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Ago } from '../../../ui/figures.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { formatCount, formatDateTime } from '../../../words/format.ts';
import { RestoreFileDialog } from './restore-dialog.tsx';
import { useBackups } from './use-backups.ts';
import { VerifyDialog } from './verify-dialog.tsx';

const columns = ['taken', 'up to revision', 'size', 'file'];

export function BackupList({ cluster }: { cluster: ClusterView }) {
  const { data: backups, error } = useBackups(cluster.clusterId);
  const [open, setOpen] = useState<{ dialog: 'verify' | 'restore'; file: string } | null>(null);
  const onClose = () => setOpen(null);
  return (
    <Card title="Backups by hand" aside="taken by this console, newest first" testId="backup-list">
      <div className="flex items-center gap-3">
        <Button
          needsEngine
          look="primary"
          data-testid="backup-take"
          onClick={() => openClusterDialog('backup', cluster.clusterId)}
        >
          Take a backup…
        </Button>
        <p className="text-dim">
          {backups?.length === 0 && 'None is known yet. '}A backup is one file with all acknowledged writes. The cluster
          keeps running.
        </p>
      </div>
      <FailureNote failure={error} />
      {backups !== undefined && backups.length > 0 && (
        <div className="mt-2 max-h-96 overflow-y-auto">
          <table className="w-full border-collapse text-left whitespace-nowrap">
            <TableHead columns={columns} className="pr-5" withActions />
            <tbody>
              {backups.map(
                ({
                  path: file,
                  createdAtUnixMs,
                  revision,
                  snapshotBytes,
                  nodeName,
                  isKnownOnly,
                  isThere,
                  isCutOff,
                }) => (
                  <tr key={file} className="h-11 border-t border-line">
                    <th scope="row" className="pr-5 font-medium">
                      {formatDateTime(createdAtUnixMs)}{' '}
                      <span className="font-normal text-faint">
                        · <Ago at={createdAtUnixMs} />
                      </span>
                    </th>
                    <td className="pr-5">
                      {formatCount(revision)}
                      {isKnownOnly && <span className="name text-faint">, as {nodeName} knew it</span>}
                    </td>
                    <td className="pr-5">{formatBytes(snapshotBytes)}</td>
                    <td className="w-full py-1.5 pr-5 font-mono text-xs [overflow-wrap:anywhere] whitespace-normal text-dim">
                      {file}
                    </td>
                    <td className="text-right">
                      {isThere && !isCutOff ? (
                        <span className="flex gap-1.5">
                          <Button needsEngine size="sm" onClick={() => setOpen({ dialog: 'verify', file })}>
                            Verify…
                          </Button>
                          <Button needsEngine size="sm" onClick={() => setOpen({ dialog: 'restore', file })}>
                            Restore…
                          </Button>
                        </span>
                      ) : (
                        <span className="text-dim">{isCutOff ? 'cut off' : 'no longer there'}</span>
                      )}
                    </td>
                  </tr>
                ),
              )}
            </tbody>
          </table>
        </div>
      )}
      {open?.dialog === 'verify' && <VerifyDialog file={open.file} onClose={onClose} />}
      {open?.dialog === 'restore' && <RestoreFileDialog cluster={cluster} file={open.file} onClose={onClose} />}
    </Card>
  );
}
