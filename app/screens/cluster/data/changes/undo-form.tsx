/** What an undo reverts: given revisions, or the changes in a period that a form describes. */
import { type ReactNode } from 'react';
import type { KeyChangeFilter } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import type { RevisionSpans } from '../../../../../cluster-node/shared/contract/clients/revision-spans.ts';
import { throughLastSecond } from '../../../../../electron/contract/keys/change-list.ts';
import { type KeyUndoPreviewRequest, undoOfListedChanges } from '../../../../../electron/contract/keys/key-undo.ts';
import { CheckboxField } from '../../../../ui/check-field.tsx';
import { TextField } from '../../../../ui/field.tsx';
import { useForm } from '../../../../ui/use-form.ts';
import { formatTimestamp, parseTypedTime } from '../../../../words/format.ts';
import { keyInputProblem } from '../key-problem.ts';
import { parseChangeFilter, splitKeyPatterns, keyPatternsProblem } from './filter.ts';

/** A filter provides the form's initial values. */
export type UndoSelection =
  (Pick<KeyChangeFilter, 'prefix' | 'match'> & { readonly spans: RevisionSpans }) | KeyChangeFilter;

interface Question {
  /** null: a field is missing or wrong. */
  readonly question: Pick<KeyUndoPreviewRequest, 'prefix' | 'match' | 'target'> | null;
  /** null: there is nothing to ask. */
  readonly form: ReactNode;
}

/** A time is parsed once, when it is typed, so that a relative time such as "10m" stays fixed. */
interface TypedTime {
  readonly text: string;
  /** null: the field is empty. */
  readonly time: ReturnType<typeof parseTypedTime> | null;
}

const typedTimeOf = (time: number | null): TypedTime => ({ text: time === null ? '' : formatTimestamp(time), time });

export function useUndoForm(undoing: UndoSelection): Question {
  const first = 'spans' in undoing ? parseChangeFilter('') : undoing;
  const initial = {
    ...first,
    patterns: first.match?.join(' ') ?? '',
    from: typedTimeOf(first.fromUnixMs),
    to: typedTimeOf(first.toUnixMs),
  };
  const { values, field, check, set, order } = useForm(
    initial,
    ({ prefix, patterns, from, to, by, onlyDeletions }, reject) => {
      const match = splitKeyPatterns(patterns);
      reject('prefix', keyInputProblem(prefix));
      reject('patterns', keyPatternsProblem(match));
      if (to.time !== null && typeof to.time !== 'number') return reject('to', to.time.message);
      if (typeof from.time !== 'number') return reject('from', from.time?.message);
      const toUnixMs = to.time === null ? null : throughLastSecond(to.time);
      if (toUnixMs !== null && toUnixMs < from.time) return reject('to', 'Must not be earlier than “From”.');
      return undoOfListedChanges({ prefix, match, by, onlyDeletions, fromUnixMs: from.time, toUnixMs });
    },
  );
  if ('spans' in undoing)
    return {
      question: { prefix: undoing.prefix, match: undoing.match, target: { kind: 'revisions', spans: undoing.spans } },
      form: null,
    };
  const timeField = (name: 'from' | 'to') => {
    const { text, time } = values[name];
    return {
      value: text,
      problem: field(name).problem,
      hint: typeof time === 'number' && formatTimestamp(time) !== text ? formatTimestamp(time) : undefined,
      onChange: ({ target: { value } }: { target: { value: string } }) =>
        set({ [name]: { text: value, time: value.trim() ? parseTypedTime(value) : null } }),
    };
  };
  const form = (
    <div className="flex flex-wrap items-start gap-3">
      <TextField label="From" placeholder="14:02, or 15m ago" className="w-48" {...timeField('from')} />
      <TextField label="To" placeholder="now" className="w-48" {...timeField('to')} />
      <TextField label="Author" placeholder="anyone" maxLength={500} className="flex-1" {...field('by')} />
      <div className="shrink-0 pt-[26px]">
        <CheckboxField label="Only deletions" {...check('onlyDeletions')} />
      </div>
      <div className="flex w-full items-start gap-3">
        <TextField
          label="Keys that start with"
          placeholder="all keys"
          className="flex-1 [&>input]:font-mono"
          {...field('prefix')}
        />
        <TextField
          label="Keys that match"
          placeholder="patterns, separated by spaces"
          className="flex-1 [&>input]:font-mono"
          {...field('patterns')}
        />
      </div>
    </div>
  );
  return { question: order, form };
}
