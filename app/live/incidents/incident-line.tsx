import type { Incident } from '../../../electron/contract/incidents.ts';
import { useAtNow } from '../../state/clock.ts';
import { cn } from '../../ui/class-names.ts';
import { HealthIcon } from '../../ui/condition.tsx';
import { formatClock, formatDay } from '../../words/format.ts';
import { durationOf } from './incidents.ts';

const MOST_SYMPTOMS_IN_BRIEF = 3;

/** An incident in a list. */
export function IncidentLine({ incident }: { incident: Incident }) {
  const { level, title, text, beganAtUnixMs, endedAtUnixMs, foundIn, symptoms = [] } = incident;
  const duration = useAtNow((now) => durationOf(incident, now));
  const isOver = endedAtUnixMs !== null;
  const listed = symptoms.slice(0, MOST_SYMPTOMS_IN_BRIEF);
  return (
    <>
      <HealthIcon level={isOver ? 'ok' : level} className="mt-0.5" />
      <span className="min-w-0">
        <span className={cn('block font-medium', isOver && 'text-dim')}>{title}</span>
        <span className="block text-xs [overflow-wrap:anywhere] text-dim">{text}</span>
        <span className="block text-xs text-faint">
          {formatDay(beganAtUnixMs)} {formatClock(beganAtUnixMs)} · {duration}
          {foundIn === 'recordings' && ' · detected afterwards from node history'}
        </span>
        {symptoms.length > 0 && (
          <span className="mt-1 grid gap-0.5 border-l border-edge pl-2 text-xs text-dim" data-testid="symptoms">
            {listed.map((symptom) => (
              <span key={`${symptom.key} ${symptom.beganAtUnixMs}`}>{symptom.title}</span>
            ))}
            {listed.length < symptoms.length && <span>and {symptoms.length - listed.length} more</span>}
          </span>
        )}
      </span>
    </>
  );
}
