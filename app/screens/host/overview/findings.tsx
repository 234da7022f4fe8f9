/** The findings on a host with next steps, and what could not be checked. */
import type { HostHealthSummary } from '../../../../electron/contract/host-health.ts';
import { Card } from '../../../ui/card.tsx';
import { FindingIcon } from '../../../ui/condition.tsx';
import { Age, Unknown } from '../../../ui/figures.tsx';
import { Prose } from '../../../ui/prose.tsx';

export function Findings({ health }: { health: HostHealthSummary | null }) {
  const heard = health !== null && health.level !== 'unknown';
  return (
    <Card title="Findings" testId="findings" aside={<Age at={health?.sampledAtUnixMs ?? null} />}>
      {!heard && (
        <p className="text-dim">
          <Unknown /> The host does not answer, so it cannot be checked.
        </p>
      )}
      {heard && health.reasons.length === 0 && <p className="text-dim">No problems found.</p>}
      {heard && (
        <ul className="grid gap-2">
          {health.reasons.map(({ level, subject, text, nextStep }) => (
            <li key={`${subject} ${text}`} className="flex gap-2">
              <FindingIcon level={level} className="mt-0.5" />
              <span className="min-w-0 [overflow-wrap:anywhere]">
                <b className="font-semibold">{subject}</b> {text}
                <Prose className="block text-dim" text={nextStep} />
              </span>
            </li>
          ))}
        </ul>
      )}
      {heard && health.unknowns.length > 0 && (
        <section aria-label="Not checked" className="mt-3 border-t border-line pt-2.5">
          <h3 className="text-2xs text-faint">not checked</h3>
          <dl className="mt-1 grid grid-cols-[auto_1fr] gap-x-3 gap-y-0.5 text-xs">
            {health.unknowns.map(({ subject, why }) => (
              <div key={subject} className="contents">
                <dt className="text-dim">{subject}</dt>
                <dd className="min-w-0 text-faint [overflow-wrap:anywhere]">
                  <Prose text={why} />
                </dd>
              </div>
            ))}
          </dl>
        </section>
      )}
    </Card>
  );
}
