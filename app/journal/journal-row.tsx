import { memo } from 'react';
import { pluralizeWithCommas } from '../../cluster-node/shared/contract/common/wording.ts';
import { cn } from '../ui/class-names.ts';
import { nodeColour } from '../ui/node-colour.ts';
import { formatClock, formatDate } from '../words/format.ts';
import type { JournalLineSource } from './lane.ts';
import { type JournalLine, journalLineKey } from './lines.ts';
import { parseNodeLogLine } from './log-line.ts';

const levels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal'] as const;
type LogLevel = (typeof levels)[number];

const washes: Partial<Record<LogLevel, string>> = { warn: 'bg-warnwash', error: 'bg-badwash', fatal: 'bg-badwash' };
const tones: Record<LogLevel, string> = {
  trace: 'text-faint',
  debug: 'text-faint',
  info: 'text-faint',
  warn: 'font-medium text-warn',
  error: 'font-medium text-bad',
  fatal: 'font-semibold text-bad',
};

/** The logger numbers its levels 10, 20, … 60. */
export function logLevelOf(level: number | null): LogLevel | null {
  return level === null ? null : (levels.findLast((_, at) => level >= 10 * (at + 1)) ?? 'trace');
}

interface RowProps {
  readonly line: JournalLine;
  readonly lane: JournalLineSource | undefined;
  readonly today: string;
  readonly isSelected: boolean;
  readonly onSelect: (key: string | null) => void;
}

/** One journal line, cut to one line on the screen. Selecting it shows the rest. */
export const JournalRow = memo(function JournalRow(props: RowProps) {
  const { line, lane, today, isSelected } = props;
  const level = logLevelOf(line.level);
  const day = formatDate(line.atUnixMs);
  return (
    <button
      type="button"
      tabIndex={-1}
      aria-pressed={isSelected}
      onClick={() => props.onSelect(isSelected ? null : journalLineKey(line))}
      className={cn(
        'grid h-full w-full text-left grid-cols-[3px_auto_64px_40px_minmax(0,1fr)] items-center gap-x-2 pr-3 text-xs whitespace-nowrap hover:bg-raise',
        level !== null && washes[level],
        isSelected && 'bg-accentwash ring-1 ring-accent ring-inset',
      )}
    >
      <span
        className="h-full bg-edge"
        style={lane?.memberSlot == null ? undefined : { background: nodeColour(lane.memberSlot) }}
      />
      <span className="font-mono text-2xs text-faint">
        {day !== today && `${day.slice(5)} `}
        {formatClock(line.atUnixMs, true)}
      </span>
      <span className="name truncate font-medium text-dim">{line.identifier ?? lane?.name ?? line.sourceId}</span>
      {line.leftOut > 0 ? (
        <span className="col-span-2 truncate font-medium text-warn">
          ⋯ {pluralizeWithCommas(line.leftOut, 'line')} omitted: too many to show
        </span>
      ) : (
        <>
          <span className={cn('text-2xs', level !== null && tones[level])}>{level}</span>
          <Said line={line.line} />
        </>
      )}
    </button>
  );
});

function Said({ line }: { line: string }) {
  const read = parseNodeLogLine(line);
  if (read === null) return <span className="truncate font-mono text-xs">{line}</span>;
  return (
    <span className="truncate">
      {read.message}
      {read.fields.filter(saysMore(read.message)).map(([name, value]) => (
        <span key={name} className="text-faint">
          {' '}
          · {name} {value}
        </span>
      ))}
    </span>
  );
}

/** Omits fields whose value is already in the message. */
function saysMore(message: string) {
  return ([name, value]: readonly [string, string]) =>
    name !== 'event' && name !== 'memberSlot' && !message.includes(value);
}
