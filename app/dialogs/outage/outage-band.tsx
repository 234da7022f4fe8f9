/** The warning on a cluster's card that the cluster is not serving clients, with buttons for the remedies. */
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { Outage } from '../../live/outages.ts';
import { useDerivedFromNow } from '../../state/clock.ts';
import { cn } from '../../ui/class-names.ts';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { RunbookLink } from '../../ui/runbook-link.tsx';
import { formatClock, formatTimeZone } from '../../words/format.ts';
import { RemedyButtons } from './remedy-buttons.tsx';
import { isTrialClusterDown, RestartTrialPrompt } from './restart-trial.tsx';
import { useRecommendedAction } from './use-recommended-action.ts';

export function OutageBanner({ cluster, outage }: { cluster: ClusterView; outage: Outage }) {
  const { level, headline, detail } = cluster.health;
  const { cause, nextStep, actions, runbook } = useRecommendedAction(cluster);
  const isCertain = level === 'bad';
  return (
    <section
      aria-label={`Outage of ${cluster.name}`}
      data-testid="outage"
      className={cn(
        'name grid gap-1.5 rounded-lg border px-3.5 py-2.5',
        isCertain ? 'border-bad bg-badwash' : 'border-warn bg-warnwash',
      )}
    >
      <p className="flex flex-wrap items-baseline gap-x-2.5">
        <b
          role="alert"
          className={cn('text-lg leading-tight font-bold', isCertain && 'text-bad')}
          data-testid="health-headline"
        >
          {headline}
        </b>
        {outage.isStartKnown && <OutageSince at={outage.sinceUnixMs} />}
      </p>
      <p className="font-medium">{cause ?? detail}</p>
      {nextStep !== null && <TextWithInlineCode className="block text-dim" text={nextStep} />}
      <div className="flex flex-wrap items-center gap-2">
        {isTrialClusterDown(cluster) && <RestartTrialPrompt cluster={cluster} />}
        <RemedyButtons actions={actions} />
        {runbook !== undefined && <RunbookLink runbook={runbook} isShort />}
      </div>
    </section>
  );
}

export function OutageSince({ at }: { at: number }) {
  const lasted = useDerivedFromNow((now) => formatDuration(Math.max(1000, Math.floor((now - at) / 1000) * 1000)));
  return (
    <span className="text-sm whitespace-nowrap text-dim">
      since {formatClock(at)} {formatTimeZone(at)}, for {lasted}
    </span>
  );
}
