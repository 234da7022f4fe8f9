/** Selects a backup, on this computer or at a backup destination, and has the engine fetch and decrypt it. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { FileArchive } from 'lucide-react';
import { useState } from 'react';
import { formatBytes } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { BackupFetchRequest } from '../../../electron/contract/changes/backup.ts';
import { isLocalPath } from '../../../electron/shared/local-paths.ts';
import { engineCalls } from '../../state/calls.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { formatCount, formatDateTime } from '../../words/format.ts';
import { FolderBrowser, FolderBrowserRow, useFolderBrowser } from './folder-view.tsx';
import { AgeIdentityField, isCompleteAgeIdentity, BackupLocationFields, useBackupLocation } from './place-fields.tsx';

type Picked = Omit<BackupFetchRequest, 'identity'>;

/** `first`: the name or path of the initially selected backup. `path`: the unencrypted file, once available. */
export function useBackupSource(first?: string) {
  const [picked, pick] = useState<Picked | null>(first === undefined ? null : { from: first });
  const [identity, setIdentity] = useState('');
  const folder = useFolderBrowser();
  // A file written by `cluster backup` may be encrypted whatever its name, so the operator can ask to enter a key.
  const [hasKey, setHasKey] = useState(false);
  const isEncrypted = picked !== null && (hasKey || picked.from.endsWith('.age'));
  const isPlain = picked !== null && isLocalPath(picked.from) && !isEncrypted;
  const isReady = picked !== null && !isPlain && (!isEncrypted || isCompleteAgeIdentity(identity));
  const opened = useQuery(
    engineCalls.backups.open.queryOptions({
      input: isReady ? { ...picked, ...(isEncrypted && { identity }) } : skipToken,
    }),
  );
  const path = isPlain ? picked.from : (opened.data?.path ?? null);
  return { picked, pick, folder, isEncrypted, setHasKey, identity, setIdentity, opened, path };
}
type BackupSource = ReturnType<typeof useBackupSource>;

export function BackupSourcePicker({ source }: { source: BackupSource }) {
  const [where, setWhere] = useState<'here' | 'store'>('here');
  const { folder, picked, pick } = source;
  return (
    <>
      <SegmentedControl
        label="Backup location"
        value={where}
        onChange={setWhere}
        options={[
          { value: 'here', label: 'On this computer' },
          { value: 'store', label: 'In S3 or on a host' },
        ]}
      />
      {where === 'here' ? (
        <FolderBrowser folder={folder} picked={picked?.from ?? null} onPick={(from) => pick({ from })} />
      ) : (
        <Stored {...{ picked, pick }} />
      )}
    </>
  );
}

function Stored({ picked, pick }: Pick<BackupSource, 'picked' | 'pick'>) {
  const place = useBackupLocation();
  const { listing } = place;
  return (
    <>
      <BackupLocationFields place={place} verb="List backups" />
      {listing.isSuccess && (
        <ul
          className="max-h-56 overflow-y-auto rounded-lg border border-line bg-bg"
          aria-label="Backups at this location"
        >
          {listing.data.backups.map(({ path, clusterName, createdAtUnixMs, revision, fileBytes, isEncrypted }) => (
            <FolderBrowserRow
              key={path}
              icon={FileArchive}
              isPicked={picked?.from === path}
              onClick={() => pick({ from: path, login: listing.variables.login })}
              aside={`revision ${formatCount(revision)} · ${formatBytes(fileBytes)}${isEncrypted ? ' · encrypted' : ''}`}
            >
              {clusterName}, {formatDateTime(createdAtUnixMs)}
            </FolderBrowserRow>
          ))}
          {listing.data.backups.length === 0 && <li className="px-3 py-1.5 text-faint">No backups found.</li>}
        </ul>
      )}
    </>
  );
}

/** Asks for an encrypted backup's key, and shows the fetch's progress. `failure`: an error from reading the file. */
export function BackupSourceProgress({ source, failure }: { source: BackupSource; failure?: Error | null }) {
  const { isEncrypted, identity, setIdentity, opened } = source;
  return (
    <>
      {failure && <DecryptionKeyPrompt source={source} />}
      {isEncrypted && <AgeIdentityField value={identity} onChange={setIdentity} />}
      {opened.isFetching && <BusyIndicator>Fetching the backup…</BusyIndicator>}
      <FailureNote failure={opened.error} />
      {opened.isError && (
        <Button needsEngine size="sm" className="justify-self-start" onClick={() => void opened.refetch()}>
          Try again
        </Button>
      )}
    </>
  );
}

/** Offers to enter a key for a file that could not be read without one. */
export function DecryptionKeyPrompt({ source }: { source: BackupSource }) {
  if (source.isEncrypted || source.path !== source.picked?.from) return null;
  return (
    <Button size="sm" className="justify-self-start" onClick={() => source.setHasKey(true)}>
      The backup is encrypted with age…
    </Button>
  );
}
