/**
 * A scrolling list of rows with equal height that renders only the visible ones. It either follows the end, or keeps
 * the top line in place while lines are added before it or filtered out.
 */
import { useCallback, useLayoutEffect, useRef, useState } from 'react';
import { type JournalLine, keyOf } from './lines.ts';

export const ROW_HEIGHT_PX = 22;
const ROWS_BESIDE = 12;

interface WindowOptions {
  readonly lines: readonly JournalLine[];
  readonly isFollowing: boolean;
  /** Scrolls this time into the upper third when it changes. null: none. */
  readonly momentUnixMs: number | null;
  readonly onScrollUp?: () => void;
  readonly onScrollToEnd?: () => void;
}

export function useWindow(options: WindowOptions) {
  const { lines, isFollowing, momentUnixMs } = options;
  const scroller = useRef<HTMLElement>(null);
  const top = useRef({ line: undefined as JournalLine | undefined, offsetPx: 0, scrollTop: 0 });
  const shownMoment = useRef<number | null>(null);
  const [sight, setSight] = useState({ scrollTop: 0, heightPx: 0 });

  const look = useCallback((element: HTMLElement) => {
    const { scrollTop, clientHeight: heightPx } = element;
    setSight((before) =>
      before.scrollTop === scrollTop && before.heightPx === heightPx ? before : { scrollTop, heightPx },
    );
  }, []);

  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return;
    const observer = new ResizeObserver(() => look(element));
    observer.observe(element);
    return () => observer.disconnect();
  }, [look]);

  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return;
    const { line, offsetPx } = top.current;
    if (isFollowing) element.scrollTop = element.scrollHeight;
    else if (momentUnixMs !== null && momentUnixMs !== shownMoment.current)
      element.scrollTop = indexAt(lines, momentUnixMs) * ROW_HEIGHT_PX - element.clientHeight / 3;
    else if (line !== undefined) element.scrollTop = indexOf(lines, line) * ROW_HEIGHT_PX + offsetPx;
    shownMoment.current = momentUnixMs;
    look(element);
  }, [lines, isFollowing, momentUnixMs, look]);

  const onScroll = () => {
    const element = scroller.current;
    if (element === null) return;
    const { scrollTop, clientHeight, scrollHeight } = element;
    const isAtEnd = scrollTop + clientHeight >= scrollHeight - ROW_HEIGHT_PX;
    const hasGoneUp = scrollTop < top.current.scrollTop;
    const line = lines[Math.floor(scrollTop / ROW_HEIGHT_PX)];
    top.current = { line, offsetPx: scrollTop % ROW_HEIGHT_PX, scrollTop };
    look(element);
    if (isFollowing && hasGoneUp && !isAtEnd) options.onScrollUp?.();
    else if (!isFollowing && isAtEnd && !hasGoneUp) options.onScrollToEnd?.();
  };

  const scrollTo = (index: number) => {
    const element = scroller.current;
    if (element === null) return;
    const from = index * ROW_HEIGHT_PX;
    if (from < element.scrollTop) element.scrollTop = from;
    else if (from + ROW_HEIGHT_PX > element.scrollTop + element.clientHeight)
      element.scrollTop = from + ROW_HEIGHT_PX - element.clientHeight;
  };

  const first = Math.max(0, Math.floor(sight.scrollTop / ROW_HEIGHT_PX) - ROWS_BESIDE);
  const end = Math.ceil((sight.scrollTop + sight.heightPx) / ROW_HEIGHT_PX) + ROWS_BESIDE;
  return { scroller, onScroll, scrollTo, first, end };
}

function indexOf(lines: readonly JournalLine[], line: JournalLine): number {
  const key = keyOf(line);
  const same = lines.findIndex((each) => keyOf(each) === key);
  return same === -1 ? indexAt(lines, line.atUnixMs) : same;
}

/** The index of the first line that is not older than the given time. */
function indexAt(lines: readonly JournalLine[], unixMs: number): number {
  const at = lines.findIndex(({ atUnixMs }) => atUnixMs >= unixMs);
  return at === -1 ? lines.length : at;
}
