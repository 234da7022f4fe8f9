/** A list of any length that renders only the visible rows. Arrow keys, Page Up and Down, Home and End select. */
import { useVirtualizer } from '@tanstack/react-virtual';
import { type KeyboardEvent, type ReactNode, useEffect, useEffectEvent, useId, useRef } from 'react';
import { cn } from '../../../ui/class-names.ts';

const ROW_PX = 28;
/** Extra rows above and below the visible part, so that scrolling shows no gaps. */
const SPARE = 5;

export function VirtualList(props: {
  label: string;
  testId: string;
  count: number;
  /** What is listed. A change scrolls to the top, or to the selected row. */
  subject: string;
  /** -1: none. */
  selected: number;
  /** The list scrolls to the selected row when this changes, and not when the row only moves. */
  selectedId: string | null;
  renderRow: (at: number) => ReactNode;
  onSelect: (at: number) => void;
  onClick: (at: number) => void;
  /** The rendered rows are from `first` to before `end`. */
  onRange: (first: number, end: number) => void;
  /** Other keys. Returns whether the key was used. */
  onKey?: (key: string) => boolean;
}) {
  const { count, selected, selectedId, subject, onRange } = props;
  const list = useRef<HTMLDivElement>(null);
  const id = useId();
  // oxlint-disable-next-line react/incompatible-library -- it concerns the React compiler, which the build does not use
  const virtual = useVirtualizer({
    count,
    getScrollElement: () => list.current,
    estimateSize: () => ROW_PX,
    overscan: SPARE,
    useFlushSync: false,
  });
  const rows = virtual.getVirtualItems();
  const [first, end] = [rows[0]?.index ?? 0, (rows.at(-1)?.index ?? -1) + 1];
  useEffect(() => onRange(first, end), [onRange, first, end]);
  const shown = useRef<{ subject: string; id: string | null }>({ subject, id: null });
  const show = useEffectEvent((at: number) => virtual.scrollToIndex(at));
  useEffect(() => {
    if (shown.current.subject !== subject) {
      list.current?.scrollTo({ top: 0 });
      shown.current = { subject, id: null };
    }
    if (selected < 0 || shown.current.id === selectedId) return;
    shown.current.id = selectedId;
    show(selected);
  }, [selected, selectedId, subject]);

  const onKeyDown = (event: KeyboardEvent) => {
    const page = Math.max(1, Math.floor(event.currentTarget.clientHeight / ROW_PX) - 1);
    const targets: Record<string, number> = {
      ArrowDown: selected + 1,
      ArrowUp: selected - 1,
      PageDown: selected + page,
      PageUp: selected - page,
      Home: 0,
      End: count - 1,
    };
    const target = targets[event.key];
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (target !== undefined && count > 0) props.onSelect(Math.min(count - 1, Math.max(0, target)));
    else if (props.onKey?.(event.key) !== true) return;
    event.preventDefault();
  };

  return (
    <div
      ref={list}
      // oxlint-disable-next-line jsx-a11y/prefer-tag-over-role -- a select cannot show a hundred thousand rows with two columns
      role="listbox"
      aria-label={props.label}
      tabIndex={0}
      aria-activedescendant={selected >= first && selected < end ? `${id}-${selected}` : undefined}
      className="relative min-h-0 flex-1 overflow-y-auto -outline-offset-2"
      data-testid={props.testId}
      onKeyDown={onKeyDown}
    >
      <div role="presentation" style={{ height: virtual.getTotalSize() }} />
      {rows.map(({ index, start }) => (
        // oxlint-disable-next-line jsx-a11y/click-events-have-key-events, jsx-a11y/interactive-supports-focus -- the list handles focus and keys
        <div
          // The React key is the row's position on the screen, so that fast scrolling reuses rows instead of creating new
          // ones.
          key={index - first}
          id={`${id}-${index}`}
          // oxlint-disable-next-line jsx-a11y/prefer-tag-over-role -- as above
          role="option"
          aria-selected={index === selected}
          aria-posinset={index + 1}
          aria-setsize={count}
          onClick={() => props.onClick(index)}
          style={{ top: start, height: ROW_PX }}
          className={cn(
            'absolute inset-x-1 flex cursor-pointer items-center gap-2 rounded-md px-2 hover:bg-raise',
            index === selected && 'bg-accentwash ring-1 ring-accent ring-inset',
          )}
        >
          {props.renderRow(index)}
        </div>
      ))}
    </div>
  );
}
