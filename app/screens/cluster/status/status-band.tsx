/**
 * The sticky header of a cluster's screen: its health, the cause, and what to do. While no client is affected, it is
 * one line above the tabs.
 */
import { Zap } from 'lucide-react';
import type { ReactNode } from 'react';
import { describeClientLimit } from '../../../../cluster-node/shared/contract/clients/client-limits.ts';
import { activeClientLimitsIn } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { faultName } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { type ClusterView, mayBeActiveFault } from '../../../../electron/contract/model/model.ts';
import { OutageSince } from '../../../dialogs/outage/outage-band.tsx';
import { unfinishedChangeActions } from '../../../dialogs/outage/recommended-action.ts';
import { RemedyButtons } from '../../../dialogs/outage/remedy-buttons.tsx';
import { isTrialClusterDown, RestartTrialPrompt } from '../../../dialogs/outage/restart-trial.tsx';
import { useRecommendedAction } from '../../../dialogs/outage/use-recommended-action.ts';
import { useOutage } from '../../../live/outages.ts';
import { useClusterHealth } from '../../../live/shown-health.ts';
import { clusterUrl } from '../../../route/route.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { cn } from '../../../ui/class-names.ts';
import { HealthIcon } from '../../../ui/condition.tsx';
import { Countdown } from '../../../ui/figures.tsx';
import { Link } from '../../../ui/link.tsx';
import { TextWithInlineCode } from '../../../ui/prose.tsx';
import { RunbookLink } from '../../../ui/runbook-link.tsx';
import { LastErrors } from '../../../ui/last-errors.tsx';
import { hasNoFaultTolerance } from '../../../words/margin.ts';
import { ClusterMenu } from './action-menus.tsx';
import { LastIncidentLink, OpenIncidentLink } from './incident-links.tsx';
import { ClusterStatusDetails } from './status-details.tsx';
import { PairLinks } from './pair-links.tsx';

const washes = { ok: 'bg-bg', unknown: 'bg-bg', warn: 'border-warn/60 bg-warnwash', bad: 'border-bad bg-badwash' };

/** The details list all of them. */
const MAX_ERRORS = 2;

/** `children`: the tabs. */
export function ClusterStatusHeader({ cluster, children }: { cluster: ClusterView; children: ReactNode }) {
  const health = useClusterHealth(cluster);
  const outage = useOutage(cluster);
  const recommended = useRecommendedAction(cluster);
  const { level } = health;
  // An election is brief, so it does not get the colour of an outage.
  const wash =
    outage === null
      ? recommended.cause === null && cluster.change?.state !== 'blocking'
        ? 'ok'
        : 'warn'
      : level === 'bad'
        ? 'bad'
        : 'warn';
  const isImpaired = level === 'warn' && cluster.clients.state === 'impaired';
  const { cause, nextStep, actions, runbook, drillId } = recommended;
  // For a healthy cluster, the only entry of `points` is the node count.
  const problem = cause ?? (cluster.health.level === 'ok' && health.points.length === 1 ? '' : health.detail);
  // A cause replaces the health's detail, which lists the limits.
  const limitNote = cause === null ? '' : describeClientLimits(cluster);
  const isOneLine = useEngineConnected() && outage === null && drillId === undefined && affectsNoClient(cluster);
  const details = <ClusterStatusDetails cluster={cluster} offersHealing={!recommended.areFaultsOfDrill} />;
  return (
    <header
      ref={publishHeight}
      data-status={level}
      data-testid={outage === null ? 'status' : 'outage'}
      className={cn(
        'name sticky top-0 z-30 grid grid-cols-[minmax(0,1fr)] gap-1 border-b px-5 pt-2 [overflow-wrap:anywhere]',
        washes[wash],
      )}
    >
      <div className="flex items-center gap-2.5">
        <h1 className="max-w-1/4 shrink-0 truncate text-xl font-semibold">{cluster.name}</h1>
        <HealthIcon level={level} className="ml-1.5 size-5" />
        <b
          role={outage === null ? undefined : 'alert'}
          className={cn(
            'text-lg/5',
            wash === 'bad' ? 'font-bold text-bad' : isImpaired ? 'font-bold text-warn' : 'font-semibold',
          )}
          title={health.detail}
          data-testid="health-headline"
        >
          {health.headline}
        </b>
        {outage?.isStartKnown && (
          <span className="max-[1199px]:hidden">
            <OutageSince at={outage.sinceUnixMs} />
          </span>
        )}
        {isOneLine && problem !== '' && (
          <p className="min-w-0 flex-1 truncate text-dim" data-testid="status-cause">
            {/* Otherwise the headline names the problem. The node count would push it out of the line. */}
            {cluster.health.level === 'ok' && (
              <TextWithInlineCode text={cause ?? (health.points.slice(1).join(' ') || problem)} />
            )}
          </p>
        )}
        <div className="ml-auto flex shrink-0 items-center gap-4">
          <PairLinks cluster={cluster} offered={isOneLine ? [] : actions} />
          {level === 'ok' && <LastIncidentLink cluster={cluster} />}
          {isOneLine && level !== 'ok' && <OpenIncidentLink cluster={cluster} isOnlyIfOpen />}
          {isOneLine && problem !== '' && details}
          <ClusterMenu cluster={cluster} />
        </div>
      </div>
      {!isOneLine && problem !== '' && (
        <div className="flex items-baseline gap-4">
          <p className="mr-auto max-h-[20vh] overflow-y-auto">
            <span data-testid="status-cause">
              <TextWithInlineCode text={problem} />
            </span>
            {cause !== null && hasNoFaultTolerance(cluster.quorum) && (
              <b className="font-semibold text-warn"> One more node failure will stop writes.</b>
            )}
            {limitNote && ` ${limitNote}`}
          </p>
          {level !== 'ok' && <OpenIncidentLink cluster={cluster} />}
          {runbook !== undefined && <RunbookLink runbook={runbook} className="shrink-0" isShort />}
          {details}
        </div>
      )}
      {!isOneLine && <LastErrors lastErrors={health.lastErrors?.slice(0, MAX_ERRORS)} />}
      {!isOneLine && (
        <div className="flex flex-wrap items-center gap-x-2 gap-y-1 empty:hidden">
          {nextStep !== null && <TextWithInlineCode className="mr-1" text={nextStep} />}
          {nextStep === null && actions.length === 0 && cluster.unfinished.length > 0 && (
            <Unfinished cluster={cluster} />
          )}
          {isTrialClusterDown(cluster) && <RestartTrialPrompt cluster={cluster} />}
          <RemedyButtons actions={actions} isPlain={drillId !== undefined && actions.length === 1} />
          {!cluster.wayOut?.isOfChange && <RemedyButtons actions={unfinishedChangeActions(cluster)} isPlain />}
          {drillId === undefined ? (
            <FaultCountdown cluster={cluster} />
          ) : (
            <Link className="ml-auto" href={clusterUrl(cluster.clusterId, 'drills')}>
              Watch the drill
            </Link>
          )}
        </div>
      )}
      {children}
    </header>
  );
}

/** The engine reports that all clients are served by all nodes, and no fault or change waits for the operator. */
function affectsNoClient({ clients, quorum, faults, change, unfinished }: ClusterView): boolean {
  return (
    clients?.state === 'served' &&
    quorum.working === quorum.voters &&
    !faults.some(mayBeActiveFault) &&
    change === undefined &&
    unfinished.length === 0
  );
}

/** Publishes the header's height, so that sticky and focused elements stay below it. */
function publishHeight(header: HTMLElement): () => void {
  const style = header.closest('main')?.style;
  const observer = new ResizeObserver(() => style?.setProperty('--status-height', `${header.offsetHeight}px`));
  observer.observe(header);
  return () => {
    observer.disconnect();
    style?.removeProperty('--status-height');
  };
}

function Unfinished({ cluster: { clusterId, unfinished } }: { cluster: ClusterView }) {
  return (
    <p className="text-dim">
      <Link href={clusterUrl(clusterId, 'settings')}>A cluster change is unfinished.</Link> {unfinished.join(' ')}
    </p>
  );
}

/** When the last of the injected faults ends by itself. */
function FaultCountdown({ cluster }: { cluster: ClusterView }) {
  const holding = cluster.faults.filter(
    (fault) => mayBeActiveFault(fault) && fault.command?.failure?.kind !== 'stillHeld',
  );
  const [first, second] = holding;
  if (first === undefined) return null;
  return (
    <p data-testid="fault-banner" className="ml-auto flex items-center gap-1.5 whitespace-nowrap text-fault">
      <Zap aria-hidden className="size-3.5" />
      <span className="inline-block first-letter:uppercase">
        {second === undefined ? `${faultName(first.kind)} expires` : `${holding.length} faults expire`} in
      </span>
      <Countdown to={Math.max(...holding.map(({ healsAtUnixMs }) => healsAtUnixMs))} className="font-semibold" />
    </p>
  );
}

/** One sentence on the client limits that no diagnosis reports. Empty: there are none. */
export function describeClientLimits({ nodes, diagnoses }: ClusterView): string {
  const remedies = diagnoses.flatMap((one) => one.remedies ?? []);
  const limits = activeClientLimitsIn(nodes.map(({ sample }) => sample?.serving)).filter(
    (limit) => !remedies.some(({ kind, client }) => kind === 'unlimitClient' && client === limit.client),
  );
  return limits.length > 1 ? `${limits.length} client limits are active.` : limits.map(describeClientLimit).join('');
}
