import { CircleAlert, Diamond, Dot, Hand, OctagonAlert, Scissors, StickyNote } from 'lucide-react';
import { cn } from './class-names.ts';

const styles = {
  info: { icon: Dot, tone: 'text-faint' },
  leader: { icon: Diamond, tone: 'text-accent' },
  action: { icon: Hand, tone: 'text-dim' },
  fault: { icon: Scissors, tone: 'text-fault' },
  warn: { icon: CircleAlert, tone: 'text-warn' },
  bad: { icon: OctagonAlert, tone: 'text-bad' },
  note: { icon: StickyNote, tone: 'text-accent' },
} as const;

export type EventLevel = keyof typeof styles;

export function EventIcon({ level }: { level: EventLevel }) {
  const { icon: Icon, tone } = styles[level];
  return (
    <span>
      <Icon aria-hidden className={cn('mt-0.5 size-3.5', tone)} />
      <span className="sr-only">{level}: </span>
    </span>
  );
}
