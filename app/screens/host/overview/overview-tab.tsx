import { lazy, Suspense } from 'react';
import {
  formatBytes,
  formatDuration,
  pluralizeWithCommas,
  upperFirst,
} from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostHealth, HostHealthSummary } from '../../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { fleetStore } from '../../../live/fleet.ts';
import { isUnsampledHost, lastKnownHostState } from '../../../live/last-known.ts';
import { nodeDisplayStateOf } from '../../../live/node-state.ts';
import { NodeStateMark } from '../../../live/node-state-mark.tsx';
import { useLinkKeepingPeriod } from '../../../route/router.ts';
import { useNowInSeconds } from '../../../state/clock.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { useStore } from '../../../state/store.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Card } from '../../../ui/card.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { Finding } from '../../../ui/condition.tsx';
import { HeadlineMetric, HeadlineMetricRow } from '../../../ui/key-figure.tsx';
import { lazyContent } from '../../../ui/lazy-content.tsx';
import { TextWithInlineCode } from '../../../ui/prose.tsx';
import { formatSignedDuration } from '../../../words/format.ts';
import { HostCheckCard } from '../setup/check-card.tsx';
import { HostFactsCard } from '../setup/facts.tsx';
import { BusiestPrograms } from './busiest-programs.tsx';
import { DiskTable } from './disk-table.tsx';
import { diskForecastText } from './forecast.ts';

/** Loaded lazily, because the first screen does not need recharts. */
const HostCharts = lazyContent(() => import('../../../charts/host-charts.tsx'));

/** `details` null: not loaded. */
export function HostOverviewTab(props: {
  host: HostView;
  health: HostHealthSummary | null;
  details: HostHealth | null;
}) {
  const { host, health, details } = props;
  if (isUnsampledHost(host))
    return (
      <>
        <div className="grid items-start gap-3.5 min-[1200px]:grid-cols-2">
          <HostCheckCard host={host} />
          <HostFactsCard host={host} />
        </div>
        <HostCharts props={{ host }} />
      </>
    );
  return (
    <>
      <Findings health={health} />
      <HostFigures host={host} health={health} details={details} />
      <HostCharts
        props={{ host }}
        placeholder={<BusyIndicator className="surface min-h-140 justify-center">Loading the charts…</BusyIndicator>}
      />
      <DiskTable host={host} details={details} />
      <FillingDisks details={details} />
      <BusiestPrograms hostId={host.hostId} />
      <NotChecked health={health} />
    </>
  );
}

const ForecastChart = lazy(() => import('./forecast-chart.tsx'));

/** A forecast chart for each disk that is filling up. */
function FillingDisks({ details }: { details: HostHealth | null }) {
  const now = useNowInSeconds();
  return details?.disks.map(({ mountPoint, forecast }) => {
    if (forecast.kind !== 'fills') return null;
    const words = diskForecastText(forecast, now);
    return (
      <Card key={mountPoint} title={`${mountPoint} will be full ${words.text}`} testId="filling-disk">
        <p className="mb-1 text-xs text-dim">{words.basis}</p>
        <Suspense fallback={<p className="text-dim">Loading…</p>}>
          <ForecastChart hostId={details.hostId} mountPoint={mountPoint} filling={forecast} />
        </Suspense>
      </Card>
    );
  });
}

/** The findings with their next steps. If there are none, or the host does not respond, the header says so instead. */
function Findings({ health }: { health: HostHealthSummary | null }) {
  if (health === null || health.level === 'unknown' || health.reasons.length === 0) return null;
  return (
    <ul aria-label="Findings" data-testid="findings" className="surface grid gap-2 px-3.5 py-2.5">
      {health.reasons.map(({ level, subject, text, nextStep }) => (
        <Finding key={`${subject} ${text}`} level={level}>
          <b className="font-semibold">{upperFirst(subject)}:</b> {text}{' '}
          <TextWithInlineCode className="text-dim" text={nextStep} />
        </Finding>
      ))}
    </ul>
  );
}

function NotChecked({ health }: { health: HostHealthSummary | null }) {
  if (health === null || health.level === 'unknown' || health.unknowns.length === 0) return null;
  return (
    <Collapsible title="Not checked">
      <ul data-testid="not-checked" className="surface px-3.5 py-2.5 [overflow-wrap:anywhere]">
        {health.unknowns.map(({ subject, why }) => (
          <li key={subject}>
            {subject} <TextWithInlineCode className="text-dim" text={why} />
          </li>
        ))}
      </ul>
    </Collapsible>
  );
}

/** The host's nodes, and the figures that have no chart: current, or last known. */
function HostFigures({ host, health, details }: Parameters<typeof HostOverviewTab>[0]) {
  const [isReached, linkTo] = [useEngineConnected(), useLinkKeepingPeriod()];
  const clusters = useStore(fleetStore, (value) => value?.clusters) ?? [];
  const { sample, atUnixMs } = lastKnownHostState(host);
  const { memoryTotalBytes = null, load1 = null, uptimeSeconds = null } = sample ?? {};
  const hottest = health?.hottestCelsius ?? null;
  return (
    <HeadlineMetricRow isCurrent={isReached && host.sample !== null} knownAtUnixMs={atUnixMs}>
      {clusters.flatMap((cluster) =>
        cluster.nodes
          .filter(({ hostId }) => hostId === host.hostId)
          .map((node) => (
            <HeadlineMetric
              key={node.nodeId}
              term={`${node.name} of ${cluster.name}`}
              href={linkTo({ screen: 'cluster', clusterId: cluster.clusterId, tab: 'nodes' })}
            >
              <span
                className="relative text-base"
                title={details?.syncs.find(({ nodeId }) => nodeId === node.nodeId)?.text}
              >
                <NodeStateMark state={nodeDisplayStateOf(node, cluster, isReached)} />
              </span>
            </HeadlineMetric>
          )),
      )}
      <HeadlineMetric term="Load" note={sample?.cpuCount ? `on ${pluralizeWithCommas(sample.cpuCount, 'CPU')}` : ''}>
        {load1?.toFixed(1) ?? null}
      </HeadlineMetric>
      <HeadlineMetric term="Total memory">
        {memoryTotalBytes === null ? null : formatBytes(memoryTotalBytes)}
      </HeadlineMetric>
      {hottest !== null && <HeadlineMetric term="Hottest sensor">{Math.round(hottest)} °C</HeadlineMetric>}
      <HeadlineMetric term="Clock offset">
        {host.clockOffsetMs === null || sample === null ? null : formatSignedDuration(host.clockOffsetMs)}
      </HeadlineMetric>
      <HeadlineMetric term="Uptime">
        {uptimeSeconds === null ? null : formatDuration(uptimeSeconds * 1000)}
      </HeadlineMetric>
    </HeadlineMetricRow>
  );
}
