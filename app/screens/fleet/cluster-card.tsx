import { ArrowRight } from 'lucide-react';
import { memo, useMemo } from 'react';
import type { ClusterView, NodeView } from '../../../electron/contract/model/model.ts';
import { seriesKey } from '../../../electron/contract/monitoring/series.ts';
import { describeClusterVersions } from '../../../electron/shared/cluster-versions.ts';
import { recommendedActionFor, unfinishedChangeActions } from '../../dialogs/outage/recommended-action.ts';
import { OutageBanner } from '../../dialogs/outage/outage-band.tsx';
import { RemedyButtons } from '../../dialogs/outage/remedy-buttons.tsx';
import { Sparkline } from '../../charts/sparkline.tsx';
import { useNodeDisplayState } from '../../live/node-state.ts';
import { NodeStateMark } from '../../live/node-state-mark.tsx';
import { useOutage } from '../../live/outages.ts';
import { defaultPeriodChoice } from '../../live/period-choice.ts';
import { useChartRecording } from '../../live/recording.ts';
import { seriesValueAt } from '../../live/rows.ts';
import { useClusterHealth } from '../../live/shown-health.ts';
import { clusterUrl } from '../../route/route.ts';
import { useEngineConnected } from '../../state/connection.ts';
import { cn } from '../../ui/class-names.ts';
import { HealthIcon } from '../../ui/condition.tsx';
import { UnknownValue } from '../../ui/figures.tsx';
import { remedyHints } from '../../ui/hints.tsx';
import { Paragraphs } from '../../ui/prose.tsx';
import { NodeColourSwatch } from '../../ui/swatch.tsx';
import { formatCount } from '../../words/format.ts';
import { describeFaultTolerance } from '../../words/margin.ts';
import { upgradeActionsOf } from '../../dialogs/remedy-actions.ts';

const notHeard = { leader: null, writesPerSecond: null };

export const ClusterCard = memo(function ClusterCard({ cluster }: { cluster: ClusterView }) {
  const health = useClusterHealth(cluster);
  const outage = useOutage(cluster);
  const { needsUpgrade } = cluster;
  const actions = needsUpgrade ? upgradeActionsOf(cluster) : unfinishedChangeActions(cluster);
  const rates = useRates(cluster.clusterId);
  const reached = useEngineConnected();
  const { leader, writesPerSecond } = reached ? cluster : notHeard;
  const leading = cluster.nodes.find((node) => node.nodeId === leader?.nodeId);
  const noLeader = reached && cluster.quorum.tolerates !== null ? 'none' : <UnknownValue />;
  return (
    <article
      data-testid="cluster-card"
      className={cn(
        'surface group @container relative px-4 pt-3 pb-3 transition-colors hover:border-edge',
        outage !== null && '-order-1',
      )}
    >
      <div className="flex items-center gap-2">
        <HealthIcon level={health.level} />
        <h2 className="text-base font-semibold">
          <a
            href={clusterUrl(cluster.clusterId, 'overview')}
            className="after:absolute after:inset-0 after:rounded-lg focus-visible:outline-none focus-visible:after:outline-2 focus-visible:after:outline-accent"
          >
            {cluster.name}
          </a>
        </h2>
        {cluster.lifecycle !== 'provisioned' && (
          <span className="rounded border border-warn/60 px-1.5 text-2xs text-warn">{cluster.lifecycle}</span>
        )}
        {cluster.origin === 'lab' && (
          <span className="rounded border border-line px-1.5 text-2xs text-faint">on this computer</span>
        )}
        <ArrowRight
          aria-hidden
          className="pointer-events-none ml-auto size-4 text-faint transition-transform group-hover:translate-x-0.5"
        />
      </div>
      {outage === null ? (
        <p className="mt-1 text-dim">
          <span className="font-medium text-text">{health.headline}</span>{' '}
          {health.level === 'warn' && `${recommendedActionFor(cluster).cause ?? ''} `}
          {reached && (needsUpgrade ? health.detail : describeFaultTolerance(cluster.quorum))}
        </p>
      ) : (
        // The buttons are above the link that covers the card. Clicks beside them reach the link.
        <div className="pointer-events-none relative z-10 mt-2.5 [&_button]:pointer-events-auto">
          <OutageBanner cluster={cluster} outage={outage} />
        </div>
      )}
      {(outage === null || !cluster.wayOut?.isOfChange) && (
        <>
          <UnfinishedChangesNotice
            cluster={{ unfinished: cluster.unfinished, remedies: actions.length === 0 ? cluster.remedies : [] }}
          />
          <div className="relative z-10 mt-2 flex w-fit gap-2 empty:hidden">
            <RemedyButtons actions={actions} isPlain={outage !== null || needsUpgrade?.isBlocked === true} />
          </div>
        </>
      )}
      <div
        hidden={needsUpgrade !== undefined}
        className="mt-3 grid gap-x-8 gap-y-2 @3xl:grid-cols-[24rem_minmax(0,1fr)] @3xl:grid-rows-[auto_1fr]"
      >
        <dl className="grid grid-cols-3 gap-3">
          <div>
            <dt className="text-faint">leader</dt>
            <dd className="name mt-0.5 flex items-center gap-1.5 font-medium">
              {leading === undefined ? (
                noLeader
              ) : (
                <>
                  <NodeColourSwatch memberSlot={leading.memberSlot} />
                  {leading.name}
                </>
              )}
            </dd>
          </div>
          <div>
            <dt className="text-faint">writes</dt>
            <dd className="mt-0.5 font-medium">
              {writesPerSecond === null ? <UnknownValue /> : `${formatCount(writesPerSecond)} /s`}
            </dd>
          </div>
          <div>
            <dt className="text-faint">version</dt>
            <dd className="mt-0.5 font-medium">
              {(reached ? describeClusterVersions(cluster) : null) ?? <UnknownValue />}
            </dd>
          </div>
        </dl>
        <div className="@3xl:row-span-2">
          <p className="hidden text-faint @3xl:block">writes, last 5 minutes</p>
          <Sparkline
            values={rates}
            label={`Writes per second of ${cluster.name}, last 5 minutes`}
            className="@3xl:h-24 @7xl:h-52"
          />
        </div>
        <ul aria-label="Nodes" className="name hidden content-start gap-1 border-t border-line pt-2 @3xl:grid">
          {cluster.nodes.map((node) => (
            <NodeLine key={node.nodeId} node={node} cluster={cluster} />
          ))}
        </ul>
      </div>
    </article>
  );
});

function NodeLine({ node, cluster }: { node: NodeView; cluster: ClusterView }) {
  const state = useNodeDisplayState(node, cluster);
  return (
    <li className="grid grid-cols-3 items-center gap-3">
      <span className="flex items-center gap-1.5">
        <NodeColourSwatch memberSlot={node.memberSlot} />
        {node.name}
      </span>
      <span className="col-span-2 text-xs">
        <NodeStateMark state={state} />
      </span>
    </li>
  );
}

function useRates(clusterId: string): readonly (number | null)[] {
  const series = seriesKey(clusterId, 'writesPerSecond');
  const recording = useChartRecording([series], defaultPeriodChoice);
  return useMemo(() => recording?.rows.map((row) => seriesValueAt(row, series)) ?? [], [recording, series]);
}

/** The changes of a cluster that did not finish, and where to continue them. */
export function UnfinishedChangesNotice({ cluster }: { cluster: Pick<ClusterView, 'unfinished' | 'remedies'> }) {
  return (
    <>
      <Paragraphs texts={cluster.unfinished} className="mt-1 text-warn" />
      <p className="text-dim empty:hidden">{remedyHints(cluster.remedies)}</p>
    </>
  );
}
