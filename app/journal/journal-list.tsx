import { useVirtualizer } from '@tanstack/react-virtual';
import { type KeyboardEvent, useLayoutEffect, useRef } from 'react';
import { useNowInSeconds } from '../state/clock.ts';
import { ScrollRegion } from '../ui/scroll-region.tsx';
import { formatDate } from '../words/format.ts';
import { JournalRow } from './journal-row.tsx';
import type { JournalLineSource } from './lane.ts';
import { type JournalLine, journalLineKey } from './lines.ts';

const steps: Partial<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1, PageDown: 20, PageUp: -20 };

interface JournalListProps {
  readonly label: string;
  readonly lines: readonly JournalLine[];
  readonly lanes: ReadonlyMap<string, JournalLineSource>;
  readonly isFollowing: boolean;
  /** Scrolls this time into the upper third when it changes. null: none. */
  readonly selectedUnixMs: number | null;
  readonly selected: string | null;
  readonly onSelect: (key: string | null) => void;
  readonly onScrollUp?: () => void;
  readonly onScrollToEnd?: () => void;
}

/** The lines. Arrow keys select one; `SelectedLogLine` shows it in full. */
export function JournalList(props: JournalListProps) {
  const { lines, selected, onSelect } = props;
  const today = formatDate(useNowInSeconds());
  const { scroller, onScroll, rows } = useWindow(props);
  const onKeyDown = (event: KeyboardEvent) => {
    const step = steps[event.key];
    if (event.key === 'Escape' && selected !== null) onSelect(null);
    else if (step === undefined) return;
    else {
      const at = lines.findIndex((line) => journalLineKey(line) === selected);
      const next = at === -1 ? lines.length - 1 : Math.min(lines.length - 1, Math.max(0, at + step));
      const line = lines[next];
      if (line !== undefined) onSelect(journalLineKey(line));
      rows.scrollToIndex(next);
    }
    event.preventDefault();
  };
  return (
    <ScrollRegion
      label={props.label}
      ref={scroller}
      onScroll={onScroll}
      onKeyDown={onKeyDown}
      className="min-h-0 flex-1 overflow-auto bg-bg outline-offset-[-2px]"
      data-testid="journal-lines"
    >
      <ol className="relative" style={{ height: rows.getTotalSize() }}>
        {rows.getVirtualItems().map(({ index, start, size }) => {
          const line = lines[index];
          if (line === undefined) return null;
          const key = journalLineKey(line);
          return (
            <li key={key} className="absolute inset-x-0" style={{ height: size, top: start }}>
              <JournalRow
                line={line}
                lane={props.lanes.get(line.sourceId)}
                today={today}
                isSelected={key === selected}
                onSelect={onSelect}
              />
            </li>
          );
        })}
      </ol>
    </ScrollRegion>
  );
}

/**
 * A scrolling list of rows with equal height that renders only the visible ones. It either follows the end, or keeps
 * the top line in place while lines are added before it or filtered out.
 */
const ROW_HEIGHT_PX = 22;
const ROWS_BESIDE = 12;

function useWindow(options: JournalListProps) {
  const { lines, isFollowing, selectedUnixMs } = options;
  const scroller = useRef<HTMLElement>(null);
  const top = useRef({ line: undefined as JournalLine | undefined, offsetPx: 0, scrollTop: 0 });
  const shownTime = useRef<number | null>(null);
  const rows = useVirtualizer({
    count: lines.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => ROW_HEIGHT_PX,
    overscan: ROWS_BESIDE,
  });

  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return;
    const { line, offsetPx } = top.current;
    if (isFollowing) element.scrollTop = element.scrollHeight;
    else if (selectedUnixMs !== null && selectedUnixMs !== shownTime.current)
      element.scrollTop = indexAt(lines, selectedUnixMs) * ROW_HEIGHT_PX - element.clientHeight / 3;
    else if (line !== undefined) element.scrollTop = indexOf(lines, line) * ROW_HEIGHT_PX + offsetPx;
    shownTime.current = selectedUnixMs;
  }, [lines, isFollowing, selectedUnixMs]);

  const onScroll = () => {
    const element = scroller.current;
    if (element === null) return;
    const { scrollTop, clientHeight, scrollHeight } = element;
    const isAtEnd = scrollTop + clientHeight >= scrollHeight - ROW_HEIGHT_PX;
    const hasGoneUp = scrollTop < top.current.scrollTop;
    const line = lines[Math.floor(scrollTop / ROW_HEIGHT_PX)];
    top.current = { line, offsetPx: scrollTop % ROW_HEIGHT_PX, scrollTop };

    if (isFollowing && hasGoneUp && !isAtEnd) options.onScrollUp?.();
    else if (!isFollowing && isAtEnd && !hasGoneUp) options.onScrollToEnd?.();
  };

  return { scroller, onScroll, rows };
}

function indexOf(lines: readonly JournalLine[], line: JournalLine): number {
  const key = journalLineKey(line);
  const same = lines.findIndex((each) => journalLineKey(each) === key);
  return same === -1 ? indexAt(lines, line.atUnixMs) : same;
}

/** The index of the first line that is not older than the given time. */
function indexAt(lines: readonly JournalLine[], unixMs: number): number {
  const at = lines.findIndex(({ atUnixMs }) => atUnixMs >= unixMs);
  return at === -1 ? lines.length : at;
}
