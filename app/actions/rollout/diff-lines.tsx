import { cn } from '../../ui/class-names.ts';
import { ScrollRegion } from '../../ui/scroll-region.tsx';

/** A diff with coloured lines. The lines also start with "+ " or "- ", for people who cannot see the colours. */
export function DiffLines({ diff, target }: { diff: string; target: string }) {
  return (
    <ScrollRegion label={`Changes to ${target}`} className="max-h-72 overflow-auto bg-panel py-1.5 -outline-offset-2">
      <pre className="w-max min-w-full font-mono text-2xs leading-[1.6]">
        {diff.split('\n').map((line, at) => (
          <span
            // oxlint-disable-next-line react/no-array-index-key -- lines of a fixed text have no other key
            key={at}
            className={cn(
              'block px-9',
              line.startsWith('+') && 'bg-okwash text-ok',
              line.startsWith('-') && 'bg-badwash text-bad',
            )}
          >
            {line === '' ? ' ' : line}
          </span>
        ))}
      </pre>
    </ScrollRegion>
  );
}
