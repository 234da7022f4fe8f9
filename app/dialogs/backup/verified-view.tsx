/** Verifies a backup by reading the whole file, and shows its manifest. */
import { skipToken, type UseQueryResult, useQuery } from '@tanstack/react-query';
import { CircleCheck } from 'lucide-react';
import { formatBytes, pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { BackupContent } from '../../../electron/contract/changes/backup.ts';
import { engineCalls } from '../../state/calls.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TermList, type TermRow } from '../../ui/term-list.tsx';
import { formatCount, formatDateTime, formatTimestamp } from '../../words/format.ts';

/** `path` null: no file is selected. */
export function useVerifiedBackup(path: string | null): UseQueryResult<BackupContent> {
  return useQuery(engineCalls.backups.verify.queryOptions({ input: path === null ? skipToken : { path } }));
}

function originOf(content: BackupContent): TermRow[] {
  if ('format' in content) {
    const { format, revision, auth } = content;
    const lines: TermRow[] = [
      ['format', `${format === 'etcd' ? 'etcd' : 'Synod'} snapshot, without a cluster name or a timestamp`],
      ['up to', `revision ${formatCount(revision)}`],
    ];
    if (auth === null) return lines;
    const counts = `${pluralizeWithCommas(auth.users, 'user')}, ${pluralizeWithCommas(auth.roles, 'role')}`;
    return [...lines, ['authentication', `${auth.isEnabled ? 'on' : 'off'}; ${counts}`]];
  }
  const { clusterName, clusterId, nodeName, nodeVersion, createdAtUnixMs, revision, slot, replayed } = content;
  if (replayed !== undefined) {
    const made =
      replayed.revisionAtUnixMs === null
        ? 'written at an unknown time'
        : `written at ${formatTimestamp(replayed.revisionAtUnixMs)}`;
    return [
      ['cluster', `${clusterName} (${clusterId})`],
      ['up to', `revision ${formatCount(revision)}, ${made}`],
      ['from', `${replayed.backup} and ${pluralizeWithCommas(replayed.pieces, 'archived segment')}`],
      ['note', replayed.doubts.join(' ')],
    ];
  }
  return [
    ['cluster', `${clusterName} (${clusterId})`],
    ['taken', `${formatDateTime(createdAtUnixMs)} from ${nodeName}, version ${nodeVersion}`],
    ['up to', `revision ${formatCount(revision)}, slot ${formatCount(slot)}`],
  ];
}

export function VerifiedBackupView({ verified }: { verified: UseQueryResult<BackupContent> }) {
  const { data: manifest, error: failure, isFetching } = verified;
  if (failure !== null) return <FailureNote failure={failure} />;
  if (isFetching) return <BusyIndicator>Verifying the backup…</BusyIndicator>;
  if (manifest === undefined) return null;
  const lines: TermRow[] = [
    ...originOf(manifest),
    ['size', formatBytes(manifest.snapshotBytes)],
    ['SHA-256', manifest.snapshotSha256],
  ];
  return (
    <section
      aria-label="The backup"
      className="rounded-lg border border-ok/50 bg-okwash px-3 py-2.5"
      data-testid="verified"
    >
      <p className="flex items-center gap-2 font-medium">
        <CircleCheck aria-hidden className="size-4 text-ok" />{' '}
        {'replayed' in manifest
          ? 'The data for the requested point in time is ready to restore. All checksums match.'
          : 'The backup is complete. Its SHA-256 checksum is correct.'}
      </p>
      <TermList rows={lines} className="mt-1.5 ml-6 gap-y-0.5 text-xs" />
    </section>
  );
}
