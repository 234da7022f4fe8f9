import { lazy, Suspense } from 'react';
import { formatBytes, formatDuration, formatPercent } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostHealth, HostHealthSummary } from '../../../../electron/contract/host-health.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { fleet } from '../../../live/fleet.ts';
import { isUnsampled, knownOfHost } from '../../../live/last-known.ts';
import { nodeStateOf } from '../../../live/node-state.ts';
import { NodeStateMark } from '../../../live/node-state-mark.tsx';
import { useLinkAtTime } from '../../../route/router.ts';
import { useSecond } from '../../../state/clock.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { useStore } from '../../../state/store.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Card } from '../../../ui/card.tsx';
import { FindingIcon } from '../../../ui/condition.tsx';
import { AgeIfOld, Unknown } from '../../../ui/figures.tsx';
import { KeyFigure, KeyFigureRow } from '../../../ui/key-figure.tsx';
import { Prose } from '../../../ui/prose.tsx';
import { Swatch } from '../../../ui/swatch.tsx';
import { formatOffset } from '../../../words/format.ts';
import { CheckCard } from '../setup/check-card.tsx';
import { Facts } from '../setup/facts.tsx';
import { BusiestPrograms } from './busiest-programs.tsx';
import { DiskTable } from './disk-table.tsx';
import { forecastInWords } from './forecast.ts';

/** Loaded lazily, because the first screen does not need recharts. */
const HostCharts = lazy(() => import('../../../charts/host-charts.tsx'));

/** `details` null: not loaded. */
export function OverviewTab(props: { host: HostView; health: HostHealthSummary | null; details: HostHealth | null }) {
  const { host, health, details } = props;
  if (isUnsampled(host))
    return (
      <>
        <div className="grid items-start gap-3.5 min-[1200px]:grid-cols-2">
          <CheckCard host={host} />
          <Facts host={host} />
        </div>
        <Suspense>{host.lastKnown !== null && <HostCharts host={host} />}</Suspense>
      </>
    );
  return (
    <>
      <HostFigures host={host} health={health} />
      <Suspense fallback={<Busy className="surface min-h-140 justify-center">Loading the charts…</Busy>}>
        <HostCharts host={host} />
      </Suspense>
      <div className="grid grid-cols-[minmax(0,1fr)_minmax(0,380px)] gap-3.5">
        <Findings health={health} />
        <HostNodes host={host} details={details} />
      </div>
      <BusiestPrograms hostId={host.hostId} />
      <DiskTable host={host} details={details} />
      <FillingDisks details={details} />
    </>
  );
}

const ForecastChart = lazy(() => import('./forecast-chart.tsx'));

/** A forecast chart for each disk that is filling up. */
function FillingDisks({ details }: { details: HostHealth | null }) {
  const now = useSecond();
  return details?.disks.map(({ mountPoint, forecast }) => {
    if (forecast.kind !== 'fills') return null;
    const words = forecastInWords(forecast, now);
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

/** The findings on a host with next steps, and what could not be checked. */
function Findings({ health }: { health: HostHealthSummary | null }) {
  const heard = health !== null && health.level !== 'unknown';
  return (
    <Card
      title="Findings"
      testId="findings"
      aside={<AgeIfOld seen={{ atUnixMs: health?.sampledAtUnixMs ?? null, isCurrent: health?.level !== 'unknown' }} />}
    >
      {!heard && (
        <p className="text-dim">
          <Unknown /> The host does not respond, so it cannot be checked.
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

/** The host's most important figures, current or last known. */
function HostFigures({ host, health }: { host: HostView; health: HostHealthSummary | null }) {
  const reached = useEngineReached();
  const { sample, atUnixMs } = knownOfHost(host);
  const isCurrent = reached && host.sample !== null;
  const { memoryTotalBytes: total = null, memoryAvailableBytes: available = null } = sample ?? {};
  const hottest = sample === null ? null : (health?.hottestCelsius ?? null);
  const { cpuRatio = null, load1 = null, uptimeSeconds = null } = sample ?? {};
  const { networkReceiveBytesPerSecond: received = null, networkSendBytesPerSecond: sent = null } = sample ?? {};
  return (
    <KeyFigureRow isCurrent={isCurrent} knownAtUnixMs={atUnixMs}>
      <KeyFigure term="CPU" note={sample === null ? '' : `of ${sample.cpuCount}`}>
        {cpuRatio === null ? null : formatPercent(cpuRatio)}
      </KeyFigure>
      <KeyFigure term="Load">{load1 === null ? null : load1.toFixed(1)}</KeyFigure>
      <KeyFigure term="Memory" note={total === null ? '' : `of ${formatBytes(total)}`}>
        {total === null || available === null ? null : formatPercent(1 - available / total)}
      </KeyFigure>
      <KeyFigure term="Received" note="/s">
        {received === null ? null : formatBytes(received)}
      </KeyFigure>
      <KeyFigure term="Sent" note="/s">
        {sent === null ? null : formatBytes(sent)}
      </KeyFigure>
      <KeyFigure term="Hottest sensor">
        {hottest === null ? sample === null ? null : <NotTold /> : `${Math.round(hottest)} °C`}
      </KeyFigure>
      <KeyFigure term="Clock" note="relative to this console">
        {host.clockOffsetMs === null || sample === null ? null : formatOffset(host.clockOffsetMs)}
      </KeyFigure>
      <KeyFigure term="Up for">{uptimeSeconds === null ? null : formatDuration(uptimeSeconds * 1000)}</KeyFigure>
    </KeyFigureRow>
  );
}

/** The host answers, but does not report this value. */
function NotTold() {
  return <span className="text-sm font-normal text-faint">not reported</span>;
}

/** The nodes on a host, with the sync latency of their disk. */
function HostNodes({ host, details }: { host: HostView; details: HostHealth | null }) {
  const linkTo = useLinkAtTime();
  const isCurrent = useEngineReached();
  const clusters = useStore(fleet, (value) => value?.clusters) ?? [];
  const here = clusters.flatMap((cluster) =>
    cluster.nodes.filter(({ hostId }) => hostId === host.hostId).map((node) => ({ cluster, node })),
  );
  return (
    <Card title="Nodes on this host" testId="host-nodes">
      {here.length === 0 && <p className="text-dim">None.</p>}
      <ul className="grid gap-2.5">
        {here.map(({ cluster, node }) => (
          <li key={node.nodeId}>
            <div className="flex items-center gap-2">
              <Swatch memberSlot={node.memberSlot} />
              <a
                href={linkTo({ screen: 'cluster', clusterId: cluster.clusterId, tab: 'nodes' })}
                className="font-medium underline decoration-edge underline-offset-2 hover:decoration-accent"
              >
                {node.name}
              </a>
              <span className="name truncate text-dim">of {cluster.name}</span>
              <span className="ml-auto shrink-0">
                <NodeStateMark state={nodeStateOf(node, cluster, isCurrent)} />
              </span>
            </div>
            {isCurrent && node.condition !== 'unknown' && (
              <p className="mt-0.5 pl-[18px] text-xs text-dim">
                {details?.syncs.find(({ nodeId }) => nodeId === node.nodeId)?.text ?? ''}
              </p>
            )}
          </li>
        ))}
      </ul>
    </Card>
  );
}
