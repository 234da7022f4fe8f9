import type { HostHealthSummary } from '../../../electron/contract/host-health.ts';
import type { HostView } from '../../../electron/contract/model.ts';
import { knownOfHost } from '../../live/last-known.ts';
import { useNow } from '../../state/clock.ts';
import { useEngineReached } from '../../state/connection.ts';
import { FindingIcon } from '../../ui/condition.tsx';
import { Age } from '../../ui/figures.tsx';
import { verdictOf } from './verdict.ts';

/** One sentence about the host's health, with the worst finding and its age. */
export function VerdictSentence({ host, health }: { host: HostView; health: HostHealthSummary | null }) {
  const engineReached = useEngineReached();
  const nowUnixMs = useNow();
  const { level, answer, why } = verdictOf({ host, health, engineReached, nowUnixMs });
  return (
    <p className="mt-0.5 flex gap-2 text-dim">
      <FindingIcon level={level} className="mt-0.5" />
      <span>
        <b className="font-semibold text-text" data-testid="host-answer">
          {answer}
        </b>{' '}
        <span data-testid="host-why">{why}</span>
        <Age at={health?.sampledAtUnixMs ?? knownOfHost(host).atUnixMs} always />
      </span>
    </p>
  );
}
