/**
 * The head of a cluster's screen: how it is, why, and what to do. It stays in sight, and has the same three lines
 * whether the cluster is well or not, so that trouble does not move the page.
 */
import type { ReactNode } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { changeWays, type NextMove, nextMoveOf } from '../../../actions/outage/next-move.ts';
import { Since } from '../../../actions/outage/outage-band.tsx';
import { isTrialDown, RestartTrial } from '../../../actions/outage/restart-trial.tsx';
import { WayButtons } from '../../../actions/outage/way-buttons.tsx';
import { useOutage } from '../../../live/outages.ts';
import { useHealth } from '../../../live/shown-health.ts';
import { formatRoute } from '../../../route/route.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { cn } from '../../../ui/class-names.ts';
import { HealthIcon } from '../../../ui/condition.tsx';
import { RunbookLink } from '../../../ui/runbook-link.tsx';
import { Prose } from '../../../ui/prose.tsx';
import { hasNoMargin } from '../../../words/margin.ts';
import { ClusterMenu, FailoverMenu, PartitionMenu } from './action-menus.tsx';
import { FaultCountdown } from './fault-countdown.tsx';
import { LastIncident, OpenIncident } from './incident-links.tsx';
import { StatusDetails } from './status-details.tsx';

const washes = { ok: 'bg-bg', unknown: 'bg-bg', warn: 'border-warn/60 bg-warnwash', bad: 'border-bad bg-badwash' };
const NO_MOVE: NextMove = { cause: null, nextStep: null, ways: [], runbook: undefined };

/** `children`: the tabs. */
export function StatusBand({ cluster, children }: { cluster: ClusterView; children: ReactNode }) {
  const health = useHealth(cluster);
  const outage = useOutage(cluster);
  const move = useEngineReached() ? nextMoveOf(cluster) : NO_MOVE;
  const { level } = health;
  // An election takes a moment, and is no emergency.
  const wash =
    outage === null
      ? move.cause === null && cluster.change?.state !== 'blocking'
        ? 'ok'
        : 'warn'
      : level === 'bad'
        ? 'bad'
        : 'warn';
  const isImpaired = level === 'warn' && cluster.clients?.state === 'impaired';
  const { cause, nextStep, ways, runbook } = move;
  return (
    <header
      data-status={level}
      data-testid={outage === null ? 'status' : 'outage'}
      className={cn(
        'name sticky top-0 z-30 grid h-(--status-height) grid-cols-[minmax(0,1fr)] grid-rows-[32px_24px_32px_1fr] border-b px-5 pt-2.5',
        washes[wash],
      )}
    >
      <div className="flex items-center gap-2.5">
        <h1 className="max-w-1/4 shrink-0 truncate text-xl font-semibold">{cluster.name}</h1>
        <HealthIcon level={level} className="ml-1.5 size-5" />
        <b
          role={outage === null ? undefined : 'alert'}
          className={cn(
            'truncate text-lg min-[1400px]:text-xl',
            wash === 'bad' ? 'font-bold text-bad' : isImpaired ? 'font-bold text-warn' : 'font-semibold',
          )}
          title={health.headline}
          data-testid="health-headline"
        >
          {health.headline}
        </b>
        {outage?.isWitnessed && (
          <span className="max-[1199px]:hidden">
            <Since at={outage.sinceUnixMs} />
          </span>
        )}
        <div className="ml-auto flex shrink-0 gap-2">
          <FailoverMenu cluster={cluster} />
          <PartitionMenu cluster={cluster} />
          <ClusterMenu cluster={cluster} />
        </div>
      </div>
      <div className="flex items-center gap-3">
        <p
          data-testid="status-cause"
          title={cause ?? health.detail}
          className={cn('truncate', cause === null ? 'text-dim' : 'text-base')}
        >
          <Prose text={cause ?? health.detail} />
        </p>
        {cause !== null && hasNoMargin(cluster.quorum) && (
          <p className="shrink-0 text-base font-semibold text-warn">One more node failure will stop writes.</p>
        )}
        {!cluster.wayOut?.isOfChange && <WayButtons ways={changeWays(cluster)} isPlain />}
        {(level !== 'ok' || (health.points?.length ?? 0) > 1) && <StatusDetails cluster={cluster} />}
      </div>
      <div className="flex items-center gap-2">
        {nextStep === null ? (
          ways.length === 0 &&
          (cluster.unfinished.length > 0 ? <Unfinished cluster={cluster} /> : <LastIncident cluster={cluster} />)
        ) : (
          <p className="mr-1 truncate text-base" title={nextStep}>
            <Prose text={nextStep} />
          </p>
        )}
        {isTrialDown(cluster) && <RestartTrial cluster={cluster} />}
        <WayButtons ways={ways} />
        <div className="ml-auto flex shrink-0 items-center gap-4 pl-2">
          <FaultCountdown cluster={cluster} />
          {nextStep !== null && level !== 'ok' && <OpenIncident cluster={cluster} />}
          {runbook !== undefined && <RunbookLink runbook={runbook} isShort />}
        </div>
      </div>
      {children}
    </header>
  );
}

function Unfinished({ cluster: { clusterId, unfinished } }: { cluster: ClusterView }) {
  return (
    <p className="truncate text-dim" title={unfinished.join(' ')}>
      <a className="text-accent underline" href={formatRoute({ screen: 'cluster', clusterId, tab: 'settings' })}>
        A cluster change is unfinished.
      </a>{' '}
      {unfinished.join(' ')}
    </p>
  );
}
