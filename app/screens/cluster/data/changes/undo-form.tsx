/** What an undo reverts: given revisions, or the changes since a time that a form describes. */
import { type ReactNode } from 'react';
import type { KeyChangeFilter } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import type { RevisionSpans } from '../../../../../cluster-node/shared/contract/clients/revision-spans.ts';
import type { KeyUndoPreviewRequest } from '../../../../../electron/contract/keys/key-undo.ts';
import { CheckboxField } from '../../../../ui/check-field.tsx';
import { TextField } from '../../../../ui/field.tsx';
import { useForm } from '../../../../ui/use-form.ts';
import { formatTimestamp, parseTypedTime } from '../../../../words/format.ts';
import { keyInputProblem } from '../key-problem.ts';
import { parseChangeFilter, splitKeyPatterns, keyPatternsProblem } from './filter.ts';

/** A filter provides the form's initial values. */
export type UndoSelection =
  | (Pick<KeyChangeFilter, 'prefix' | 'match'> & { readonly spans: RevisionSpans })
  | KeyChangeFilter;

interface Question {
  /** null: a field is missing or wrong. */
  readonly question: Pick<KeyUndoPreviewRequest, 'prefix' | 'match' | 'target'> | null;
  /** null: there is nothing to ask. */
  readonly form: ReactNode;
}

export function useUndoForm(undoing: UndoSelection): Question {
  const first = 'spans' in undoing ? parseChangeFilter('') : undoing;
  const initial = {
    ...first,
    patterns: first.match?.join(' ') ?? '',
    since: first.fromUnixMs === null ? '' : formatTimestamp(first.fromUnixMs),
    // The time is parsed once, when it is typed, so that a relative time such as "10m" stays fixed.
    time: first.fromUnixMs as ReturnType<typeof parseTypedTime> | null,
  };
  const { values, field, check, set, order } = useForm(
    initial,
    ({ prefix, patterns, time, by, onlyDeletions }, reject) => {
      const match = splitKeyPatterns(patterns);
      reject('prefix', keyInputProblem(prefix));
      reject('patterns', keyPatternsProblem(match));
      if (typeof time !== 'number') return reject('since', time?.message);
      return { prefix, match, target: { kind: 'since' as const, atUnixMs: time, by, onlyDeletions } };
    },
  );
  if ('spans' in undoing)
    return {
      question: { prefix: undoing.prefix, match: undoing.match, target: { kind: 'revisions', spans: undoing.spans } },
      form: null,
    };
  const { time, since } = values;
  const form = (
    <div className="flex flex-wrap items-start gap-3">
      <TextField
        label="Since"
        placeholder="14:02, or 15m ago"
        className="w-48"
        hint={typeof time === 'number' && formatTimestamp(time) !== since ? formatTimestamp(time) : undefined}
        {...field('since')}
        onChange={({ target: { value } }) => set({ since: value, time: value.trim() ? parseTypedTime(value) : null })}
      />
      <TextField
        label="Keys that start with"
        placeholder="all keys"
        className="flex-1 [&>input]:font-mono"
        {...field('prefix')}
      />
      <TextField label="Author" placeholder="anyone" maxLength={500} className="w-40" {...field('by')} />
      <div className="shrink-0 pt-[26px]">
        <CheckboxField label="Only deletions" {...check('onlyDeletions')} />
      </div>
      <TextField
        label="Keys that match"
        placeholder="patterns, separated by spaces"
        className="w-full [&>input]:font-mono"
        {...field('patterns')}
      />
    </div>
  );
  return { question: order, form };
}
