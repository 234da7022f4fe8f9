/** Browses folders on the computer where Synod runs. With `onPick`, backups can be selected. */
import { useQuery } from '@tanstack/react-query';
import { CornerLeftUp, FileArchive, Folder } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { formatBytes } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { LocalFolder } from '../../../electron/contract/changes/backup.ts';
import { joinLocalPath } from '../../../electron/shared/local-paths.ts';
import { engineCalls } from '../../state/calls.ts';
import { cn } from '../../ui/class-names.ts';
import { FailureNote } from '../../ui/failure-note.tsx';
import { useLastNonNull } from '../../ui/use-last.ts';
import { formatDateTime } from '../../words/format.ts';

export interface FolderBrowserState {
  /** The last folder that could be read. */
  readonly shown: LocalFolder | null;
  readonly failure: Error | null;
  readonly open: (folder: string) => void;
}

/** Starts in the home folder. */
export function useFolderBrowser(): FolderBrowserState {
  const [folder, open] = useState<string | null>(null);
  const { data = null, error } = useQuery(engineCalls.backups.browse.queryOptions({ input: { folder } }));
  return { shown: useLastNonNull(data), failure: error, open };
}

export function FolderBrowser(props: {
  folder: FolderBrowserState;
  /** The selected path. */
  picked?: string | null;
  onPick?: (path: string) => void;
}) {
  const { shown, failure, open } = props.folder;
  const { onPick } = props;
  if (shown === null)
    return failure === null ? <p className="text-dim">Reading the directory…</p> : <FailureNote failure={failure} />;
  const within = (name: string) => joinLocalPath(shown.folder, name);
  return (
    <div className="grid gap-2">
      <FailureNote failure={failure} />
      <p className="text-xs text-dim">
        <code className="font-mono text-text">{shown.folder}</code> on the computer where Synod runs
      </p>
      <ul className="max-h-56 overflow-y-auto rounded-lg border border-line bg-bg" aria-label={`In ${shown.folder}`}>
        {shown.parent !== null && (
          <FolderBrowserRow icon={CornerLeftUp} onClick={() => open(shown.parent ?? '/')}>
            parent directory
          </FolderBrowserRow>
        )}
        {shown.folders.map((name) => (
          <FolderBrowserRow key={name} icon={Folder} onClick={() => open(within(name))}>
            {name}
          </FolderBrowserRow>
        ))}
        {shown.backups.map(({ name, bytes, modifiedAtUnixMs }) => (
          <FolderBrowserRow
            key={name}
            icon={FileArchive}
            isPicked={props.picked === within(name)}
            onClick={onPick && (() => onPick(within(name)))}
            aside={`${formatBytes(bytes)} · ${formatDateTime(modifiedAtUnixMs)}`}
          >
            {name}
          </FolderBrowserRow>
        ))}
        {shown.folders.length + shown.backups.length === 0 && (
          <li className="px-3 py-1.5 text-faint">This directory has no subdirectories or backups.</li>
        )}
      </ul>
    </div>
  );
}

export function FolderBrowserRow(props: {
  icon: typeof Folder;
  isPicked?: boolean;
  onClick?: (() => void) | undefined;
  aside?: string;
  children: ReactNode;
}) {
  const Icon = props.icon;
  const inside = (
    <>
      <Icon aria-hidden className="size-4 shrink-0 text-faint" />
      <span className="min-w-0 flex-1 truncate">{props.children}</span>
      <span className="text-xs text-faint">{props.aside}</span>
    </>
  );
  const style = 'flex w-full items-center gap-2 px-3 py-1.5 text-left';
  return (
    <li className="border-line not-first:border-t">
      {props.onClick === undefined ? (
        <div className={cn(style, 'text-faint')}>{inside}</div>
      ) : (
        <button
          type="button"
          aria-pressed={props.isPicked}
          onClick={props.onClick}
          className={cn(
            style,
            '-outline-offset-2 hover:bg-raise',
            props.isPicked === true && 'bg-accentwash font-medium',
          )}
        >
          {inside}
        </button>
      )}
    </li>
  );
}
