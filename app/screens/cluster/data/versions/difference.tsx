import { useQuery } from '@tanstack/react-query';
import {
  diffMarks,
  type KeyDiffRequest,
  describeEmptyDiff,
} from '../../../../../electron/contract/keys/key-history.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { BusyIndicator } from '../../../../ui/busy.tsx';
import { cn } from '../../../../ui/class-names.ts';
import { FailureNote } from '../../../../ui/failure-note.tsx';
import { ScrollRegion } from '../../../../ui/scroll-region.tsx';
import { useArchiveAccess } from '../archive.tsx';

const styles = { same: '', removed: 'bg-badwash', added: 'bg-okwash', gap: 'font-sans text-faint' };

/** The lines in which a key's values at two revisions differ. They start with + or -, so colour is not needed. */
export function KeyVersionDiff({ asked, className }: { asked: KeyDiffRequest; className?: string }) {
  const { data, error } = useQuery(
    engineCalls.keys.diff.queryOptions({ input: { ...asked, archive: useArchiveAccess() } }),
  );
  if (error !== null) return <FailureNote failure={error} />;
  if (data === undefined) return <BusyIndicator>Comparing…</BusyIndicator>;
  if (data.lines.length === 0) return <p className="text-dim">{describeEmptyDiff(data)}</p>;
  const lines = data.lines.map((line, number) => ({ ...line, number }));
  return (
    <ScrollRegion
      label="Difference"
      className={cn('min-h-0 overflow-auto rounded-lg border border-line bg-bg py-2 -outline-offset-2', className)}
    >
      <pre
        data-testid="key-difference"
        className={cn(
          'font-mono text-xs leading-relaxed',
          data.form === 'hex' ? 'w-max min-w-full' : 'whitespace-pre-wrap [overflow-wrap:anywhere]',
        )}
      >
        {lines.map(({ kind, text, number }) => (
          <span key={number} className={cn('block pr-3 pl-7 -indent-4', styles[kind])}>
            {diffMarks[kind] + text}
          </span>
        ))}
      </pre>
      {data.isCut && <p className="px-3 pt-1 text-xs text-faint">The difference is too long to show in full.</p>}
    </ScrollRegion>
  );
}
