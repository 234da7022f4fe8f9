import { ArrowDownToLine, Copy, Download, Pause } from 'lucide-react';
import { type ReactNode } from 'react';
import { pluralizeWithCommas } from '../../cluster-node/shared/contract/common/wording.ts';
import { GoToTimeField } from '../charts/go-to-time.tsx';
import { engineNow } from '../state/clock.ts';
import { Button } from '../ui/button.tsx';
import { FilterField } from '../ui/filter-field.tsx';
import { IconActionButton } from '../ui/icon-action.tsx';
import { SegmentedControl } from '../ui/segmented.tsx';
import type { JournalLineFilter } from './filter.ts';

const levels = [
  { value: 0, label: 'All' },
  { value: 40, label: 'Warnings' },
  { value: 50, label: 'Errors' },
] as const;

export function JournalToolbar(props: {
  filter: JournalLineFilter;
  onFilter: (filter: JournalLineFilter) => void;
  /** Lines that arrived since the pause. null: not paused. */
  newLines: number | null;
  onHold: () => void;
  onFollow: () => void;
  onTime: (unixMs: number) => void;
  onCopy: () => void;
  onSave: () => void;
  children: ReactNode;
}) {
  const { filter, onFilter, newLines } = props;

  return (
    <div className="flex flex-wrap items-end gap-x-3 gap-y-2">
      <FilterField
        label="Filter: words, -excluded"
        value={filter.text}
        onChange={(event) => onFilter({ ...filter, text: event.target.value })}
        className="w-60"
        data-testid="journal-filter"
      />
      <div className="flex min-h-8 flex-wrap items-center gap-x-3 gap-y-1">
        <SegmentedControl
          label="Level"
          value={filter.level}
          options={levels}
          onChange={(level) => onFilter({ ...filter, level })}
        />
        {props.children}
      </div>
      <div className="ml-auto flex items-end gap-1.5">
        <GoToTimeField label="Go to a time in the logs" now={engineNow} onTime={props.onTime} className="h-8" />
        {newLines === null ? (
          <Button onClick={props.onHold} data-testid="journal-hold">
            <Pause aria-hidden className="size-4" /> Pause
          </Button>
        ) : (
          <Button variant="primary" onClick={props.onFollow} data-testid="journal-follow">
            <ArrowDownToLine aria-hidden className="size-4" />
            {newLines === 0 ? 'Follow' : `Follow · ${pluralizeWithCommas(newLines, 'new line')}`}
          </Button>
        )}
        <IconActionButton icon={Copy} label="Copy the lines shown" onClick={props.onCopy} />
        <IconActionButton icon={Download} label="Save the lines shown" onClick={props.onSave} />
      </div>
    </div>
  );
}
