/** Selects which changes are shown: prefix, author, period and kind. */
import { Undo2 } from 'lucide-react';
import { useState } from 'react';
import type { KeyChangeFilter } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import { throughLastSecond } from '../../../../../electron/contract/keys/change-list.ts';
import { useQueryField, goToQuery } from '../../../../route/router.ts';
import { Button } from '../../../../ui/button.tsx';
import { CheckboxField } from '../../../../ui/check-field.tsx';
import { TextField } from '../../../../ui/field.tsx';
import { formatTimestamp, parseTypedTime } from '../../../../words/format.ts';
import { keyInputProblem } from '../key-problem.ts';
import { splitKeyPatterns, keyPatternsProblem } from './filter.ts';

export function KeyChangesToolbar({
  filter,
  ...props
}: {
  filter: KeyChangeFilter;
  mayUndo: boolean;
  onUndo: () => void;
}) {
  const [prefix, by] = [useQueryField('prefix'), useQueryField('by')];
  const match = useQueryField('match');
  return (
    <div className="flex flex-wrap items-start gap-x-3 gap-y-2">
      <div className="flex grow basis-160 items-start gap-3">
        <TextField
          type="search"
          data-filter
          label="Keys that start with"
          placeholder="all keys; press / to filter"
          className="flex-1 [&>input]:font-mono"
          problem={keyInputProblem(prefix.value)}
          {...prefix}
        />
        <TextField
          type="search"
          label="Keys that match"
          placeholder="patterns, separated by spaces: /registry/*/shop/*"
          className="flex-2 [&>input]:font-mono"
          problem={keyPatternsProblem(splitKeyPatterns(match.value))}
          {...match}
        />
      </div>
      <div className="flex items-start gap-3">
        <TextField
          type="search"
          label="Author"
          placeholder="exact user or address"
          maxLength={500}
          className="w-44"
          {...by}
        />
        <TimeField name="from" label="From" placeholder="14:02, or 15m ago" unixMs={filter.fromUnixMs} />
        <TimeField name="to" label="To" placeholder="now" unixMs={filter.toUnixMs} />
        <div className="shrink-0 pt-[26px]">
          <CheckboxField
            label="Only deletions"
            checked={filter.onlyDeletions}
            onChange={(isOn) => goToQuery({ deletions: isOn ? '1' : null })}
          />
        </div>
        <Button needs="keys.undo" className="mt-[19px]" writes="data" disabled={!props.mayUndo} onClick={props.onUndo}>
          <Undo2 aria-hidden className="size-4" /> Undo to a time…
        </Button>
      </div>
    </div>
  );
}

/** The field is parsed on Enter, or when it loses the focus. */
function TimeField(props: { name: 'from' | 'to'; label: string; placeholder: string; unixMs: number | null }) {
  const [typed, setTyped] = useState<string | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const read = () => {
    if (typed === null) return;
    const time = typed.trim() === '' ? null : parseTypedTime(typed);
    if (time !== null && typeof time !== 'number') return setProblem(time.message);
    const instant = time !== null && props.name === 'to' ? throughLastSecond(time) : time;
    goToQuery({ [props.name]: instant === null ? null : new Date(instant).toISOString() });
    setTyped(null);
  };
  return (
    <TextField
      label={props.label}
      placeholder={props.placeholder}
      className="w-52"
      problem={problem}
      value={typed ?? (props.unixMs === null ? '' : formatTimestamp(props.unixMs))}
      onChange={({ target }) => {
        setTyped(target.value);
        setProblem(null);
      }}
      onBlur={read}
      onKeyDown={({ key }) => key === 'Enter' && read()}
    />
  );
}
