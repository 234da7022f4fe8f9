/** What an undo takes back: given revisions, or the changes since a time that a form describes. */
import { type ReactNode, useState } from 'react';
import type { ChangeFilter } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import type { Spans } from '../../../../../cluster-node/shared/contract/clients/revision-spans.ts';
import type { UndoQuestion } from '../../../../../electron/contract/key-undo.ts';
import { CheckField } from '../../../../ui/check-field.tsx';
import { TextField, useField } from '../../../../ui/field.tsx';
import { formatMoment } from '../../../../words/format.ts';
import { keyProblem } from '../key-problem.ts';
import { filterIn, patternsIn, patternsProblem, typedTime } from './filter.ts';

/** A filter fills the form at first. */
export type Undoing = (Pick<ChangeFilter, 'prefix' | 'match'> & { readonly spans: Spans }) | ChangeFilter;

interface Question {
  /** null: a field is missing or wrong. */
  readonly question: Pick<UndoQuestion, 'prefix' | 'match' | 'target'> | null;
  /** null: there is nothing to ask. */
  readonly form: ReactNode;
}

export function useQuestion(undoing: Undoing): Question {
  const first = 'spans' in undoing ? filterIn('') : undoing;
  const [prefix, by] = [useField(first.prefix), useField(first.by)];
  const patterns = useField(first.match?.join(' ') ?? '');
  const [onlyDeletions, setOnlyDeletions] = useState(first.onlyDeletions);
  // A time is read once, when it is typed, so that "10m" does not move.
  const [{ text, time }, setTime] = useState<{ text: string; time: ReturnType<typeof typedTime> | null }>({
    text: first.fromUnixMs === null ? '' : formatMoment(first.fromUnixMs),
    time: first.fromUnixMs,
  });
  if ('spans' in undoing)
    return {
      question: { prefix: undoing.prefix, match: undoing.match, target: { kind: 'revisions', spans: undoing.spans } },
      form: null,
    };
  const problem = keyProblem(prefix.value);
  const match = patternsIn(patterns.value);
  const isRead = typeof time === 'number';
  const form = (
    <div className="flex flex-wrap items-start gap-3">
      <TextField
        label="Since"
        placeholder="14:02, or 15m ago"
        className="w-48"
        hint={isRead && formatMoment(time) !== text ? formatMoment(time) : undefined}
        problem={isRead ? null : time?.message}
        value={text}
        onChange={({ target: { value } }) => setTime({ text: value, time: value.trim() ? typedTime(value) : null })}
      />
      <TextField
        label="Keys that start with"
        placeholder="all keys"
        className="flex-1 [&>input]:font-mono"
        problem={problem}
        {...prefix}
      />
      <TextField label="Author" placeholder="anyone" maxLength={500} className="w-40" {...by} />
      <div className="shrink-0 pt-[26px]">
        <CheckField label="Only deletions" checked={onlyDeletions} onChange={setOnlyDeletions} />
      </div>
      <TextField
        label="Keys that match"
        placeholder="patterns, separated by spaces"
        className="w-full [&>input]:font-mono"
        problem={patternsProblem(match)}
        {...patterns}
      />
    </div>
  );
  if (!isRead || problem !== null || patternsProblem(match) !== null) return { question: null, form };
  const target = { kind: 'since', atUnixMs: time, by: by.value, onlyDeletions } as const;
  return { question: { prefix: prefix.value, match, target }, form };
}
