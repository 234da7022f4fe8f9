/** The columns of both lists of backups. */
import type { ReactNode } from 'react';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ListedBackup } from '../../../../electron/contract/backup.ts';
import type { ScheduledBackup } from '../../../../electron/contract/scheduled-backups.ts';
import type { Columns } from '../../../../electron/contract/tables.ts';
import { Ago } from '../../../ui/figures.tsx';
import { formatCount, formatDateTime } from '../../../words/format.ts';

export const backupColumns: Columns<ListedBackup | ScheduledBackup, ReactNode> = {
  taken: (one) => (
    <span title={'copies' in one ? one.name : undefined}>
      <b className="font-medium">{formatDateTime(one.createdAtUnixMs)}</b>{' '}
      <span className="text-faint">
        · <Ago at={one.createdAtUnixMs} />
      </span>
    </span>
  ),
  'up to revision': (one) =>
    `${formatCount(one.revision)}${'isKnownOnly' in one && one.isKnownOnly ? `, from the local data of ${one.nodeName}` : ''}`,
  size: (one) => `${formatBytes(one.snapshotBytes)}${'copies' in one && one.isEncrypted ? ', encrypted' : ''}`,
};
