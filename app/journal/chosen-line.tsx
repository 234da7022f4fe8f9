import { Copy, X } from 'lucide-react';
import { Button } from '../ui/button.tsx';
import { IconActionButton } from '../ui/icon-action.tsx';
import { ScrollRegion } from '../ui/scroll-region.tsx';
import { TermList } from '../ui/term-list.tsx';
import { formatClock, formatDate } from '../words/format.ts';
import { logLevelOf } from './journal-row.tsx';
import type { JournalLineSource } from './lane.ts';
import type { JournalLine } from './lines.ts';
import { parseNodeLogLine } from './log-line.ts';

/** The selected line in full. */
export function SelectedLogLine(props: {
  line: JournalLine;
  lane: JournalLineSource | undefined;
  onClose: () => void;
}) {
  const { line, lane } = props;
  const read = parseNodeLogLine(line.line);
  return (
    <section aria-label="Selected line" className="border-t border-line px-3 py-2" data-testid="journal-chosen">
      <header className="flex items-center gap-3 text-xs text-faint">
        <span className="font-mono">
          {formatDate(line.atUnixMs)} {formatClock(line.atUnixMs, true)}
        </span>
        <span className="name font-medium text-dim">{lane?.name}</span>
        <span>{logLevelOf(line.level)}</span>
        <Button
          size="sm"
          variant="ghost"
          className="ml-auto"
          onClick={() => void navigator.clipboard.writeText(line.line)}
        >
          <Copy aria-hidden className="size-3.5" /> Copy raw line
        </Button>
        <IconActionButton icon={X} label="Close the line" onClick={props.onClose} />
      </header>
      <ScrollRegion label="Text of the line" className="mt-1 max-h-44 overflow-auto">
        <p className="text-sm break-words whitespace-pre-wrap">{read?.message ?? line.line}</p>
        {read && (
          <TermList
            rows={read.fields.map(([name, value]) => [name, value || '""'])}
            className="mt-1.5 gap-y-0.5 text-xs [&>dd]:font-mono"
          />
        )}
      </ScrollRegion>
    </section>
  );
}
