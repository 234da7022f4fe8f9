import { Equal } from 'lucide-react';
import { memo, type ReactNode } from 'react';
import {
  formatBytes,
  formatList,
  pluralizeWithCommas,
} from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HealthReason } from '../../../../electron/contract/monitoring/host-health.ts';
import { formatLabels } from '../../../../electron/contract/model/labels.ts';
import type { HostView, NodeView } from '../../../../electron/contract/model/model.ts';
import { hostDiskUsedRatio, fsyncP99Ms, type HostRowData, hostMemoryUsedRatio } from '../../../live/host-figures.ts';
import { isUnsampledHost, lastKnownHostState, lastKnownNodeState } from '../../../live/last-known.ts';
import { MaintenanceMark } from '../../../live/maintenance.tsx';
import { hostUrl } from '../../../route/route.ts';
import { useDerivedFromNow } from '../../../state/clock.ts';
import { HostHealthIcon, HostHealthMark, HostReachability } from '../../../ui/condition.tsx';
import { TimeAgo, MetricValue, type ObservationTime, PercentBar } from '../../../ui/figures.tsx';
import { Link } from '../../../ui/link.tsx';
import { NodeColourSwatch } from '../../../ui/swatch.tsx';
import { useIsNearViewport } from '../../../ui/use-is-near.ts';
import { formatAge, formatMs, formatSignedDuration } from '../../../words/format.ts';
import { loginProblemOf } from '../../../words/login-problem.ts';
import { whyNoLatency } from '../../../words/unmeasured.ts';

interface HostRowProps extends HostRowData {
  /** Whether the engine answers. */
  readonly reached: boolean;
  /** Whether the host has answered recently. */
  readonly isHeard: boolean;
}

/**
 * A row of the host table. Rows outside the visible part show no figures, because updating a hundred rows each second
 * is slow.
 */
export const HostRow = memo(
  function HostRow({ host, health, nodes, shownReasons, reached, isHeard }: HostRowProps) {
    const { ref, isNear } = useIsNearViewport<HTMLTableSectionElement>();
    const reason = reasonOf({ host, shownReasons, isHeard });
    const isReportedElsewhere = isHeard && shownReasons.reportedBy !== null && shownReasons.reasons.length === 0;
    return (
      <tbody ref={ref} className="border-t border-line" data-testid={`host-row-${host.name}`}>
        <tr>
          <td rowSpan={reason === null ? 1 : 2} className="w-px py-2 pr-3 align-top">
            {isReportedElsewhere ? (
              <>
                <Equal aria-hidden className="size-4 text-faint" />
                <span className="sr-only">same computer as {shownReasons.reportedBy}: </span>
              </>
            ) : (
              <HostHealthIcon level={isHeard ? (health?.level ?? 'unknown') : 'unknown'} />
            )}
          </td>
          <th scope="row" className="py-1.5 pr-3 font-medium">
            <a
              href={hostUrl(host.hostId)}
              title={`${host.address}:${host.port}`}
              className="underline decoration-edge underline-offset-2 hover:decoration-accent"
            >
              {host.name}
            </a>
            <MaintenanceMark hostId={host.hostId} />
            {host.labels && (
              <span className="block max-w-48 truncate text-xs font-normal text-faint">
                {formatLabels(host).join(' ')}
              </span>
            )}
          </th>
          {isNear && (
            <>
              <td className="pr-3">
                <HostReachability state={host.reachability.state} failure={host.reachability.failure} />
                {reached && host.reachability.state !== 'reachable' && <Since at={host.reachability.sinceUnixMs} />}
              </td>
              <td className="pr-3">
                <Nodes nodes={nodes} />
              </td>
              {isUnsampledHost(host) ? <Machine host={host} /> : <Cells host={host} health={health} nodes={nodes} />}
            </>
          )}
        </tr>
        {reason !== null && (
          <tr>
            <td colSpan={10} className="pb-2 text-xs whitespace-normal text-dim">
              {reason}
            </td>
          </tr>
        )}
      </tbody>
    );
  },
  (before, after) =>
    before.host === after.host &&
    before.health === after.health &&
    JSON.stringify(before.shownReasons) === JSON.stringify(after.shownReasons) &&
    before.reached === after.reached &&
    before.isHeard === after.isHeard &&
    before.nodes.length === after.nodes.length &&
    before.nodes.every((node, at) => node === after.nodes[at]),
);

function Cells({ host, health, nodes }: Omit<HostRowData, 'shownReasons'>) {
  const { sample, ...seen } = lastKnownHostState(host);
  const isFound = (figure: HealthReason['figure']) => health?.reasons.some((one) => one.figure === figure) === true;
  return (
    <>
      <td className="pr-3">
        <PercentBar ratio={sample?.cpuRatio ?? null} seen={seen} isHigh={isFound('cpu')} />
      </td>
      <td className="pr-3">
        <PercentBar ratio={hostMemoryUsedRatio(host)} seen={seen} isHigh={isFound('memory')} />
      </td>
      <td className="pr-3">
        <PercentBar ratio={hostDiskUsedRatio(host)} seen={seen} isHigh={isFound('diskSpace')} />
      </td>
      <td className="pr-3">{nodes.every(doesNotRun) ? notReported : <Fsync nodes={nodes} />}</td>
      <td className="pr-3">
        <MetricValue
          value={health?.driveLevel == null ? notReported : <HostHealthMark level={health.driveLevel} />}
          seen={seen}
        />
      </td>
      <td className="pr-3">
        <MetricValue
          value={health?.hottestCelsius == null ? notReported : `${Math.round(health.hottestCelsius)} °C`}
          seen={seen}
        />
      </td>
      <td className="pr-3">
        <ClockOffset offsetMs={host.clockOffsetMs} seen={seen} isOff={isFound('clockOffset')} />
      </td>
    </>
  );
}

/** What the last login found, in place of samples. */
function Machine({ host: { facts } }: { host: HostView }) {
  return (
    <td colSpan={7} className="whitespace-normal text-dim">
      {facts &&
        [
          facts.os,
          facts.cpuCount && pluralizeWithCommas(facts.cpuCount, 'CPU'),
          facts.memoryBytes && `${formatBytes(facts.memoryBytes)} memory`,
          facts.homeFreeBytes && `${formatBytes(facts.homeFreeBytes)} free`,
        ]
          .filter(Boolean)
          .join(' · ')}
    </td>
  );
}

/** Says why a host does not answer and how old its figures are. */
function Silence({ host }: { host: HostView }) {
  const { atUnixMs } = lastKnownHostState(host);
  const { failure } = host.reachability;
  return (
    <>
      {atUnixMs === null ? (
        'No response yet.'
      ) : (
        <span className="font-medium text-text">
          Last response <TimeAgo at={atUnixMs} />. The metrics are from that time.
        </span>
      )}{' '}
      {failure?.message}
    </>
  );
}

/** The host answers, but does not report this value. */
const notReported = <span className="text-faint">–</span>;

/** What the operator must do before the host can be used. */
const answers: Partial<Record<HostView['reachability']['state'], string>> = {
  hostKeyUnknown: 'Verify and confirm the SSH host key.',
  hostKeyChanged: 'The SSH host key has changed. Check whether this is still the same machine.',
};

/** The line below the row. null: none. */
function reasonOf({ host, shownReasons, isHeard }: Pick<HostRowProps, 'host' | 'shownReasons' | 'isHeard'>): ReactNode {
  const { state, failure } = host.reachability;
  const { sentence, takesSecret } = loginProblemOf(failure);
  const answer = state === 'authFailed' ? `${sentence} ${takesSecret ? 'Log in.' : 'See why.'}` : answers[state];
  if (answer !== undefined)
    return (
      <Link className="font-medium underline-offset-2" href={hostUrl(host.hostId)}>
        {answer}
      </Link>
    );
  if (isUnsampledHost(host)) return failure?.message ?? null;
  const hasNoSample = lastKnownHostState(host).atUnixMs === null;
  // Samples come from the agent, which is installed with the first node.
  if (state === 'reachable' && hasNoSample && failure === null) return 'The host has sent no metrics yet.';
  const isNew = state === 'connecting' && hasNoSample;
  if (!isHeard && !isNew) return <Silence host={host} />;
  const [worst, ...others] = shownReasons.reasons;
  if (state !== 'reachable' || worst === undefined) return null;
  return (
    <>
      <span className="inline-block first-letter:uppercase">{worst.subject}:</span> {worst.text}
      {others.length > 0 && <span className="text-faint"> and {others.length} more</span>}
      {shownReasons.alsoOf.length > 0 && (
        <span className="name text-faint">
          {' '}
          This also affects {formatList(shownReasons.alsoOf)}, which {shownReasons.alsoOf.length === 1 ? 'is' : 'are'}{' '}
          on the same computer.
        </span>
      )}
    </>
  );
}

function Nodes({ nodes }: { nodes: readonly NodeView[] }) {
  if (nodes.length === 0) return <span className="text-faint">none</span>;
  return (
    <span className="name flex gap-x-2">
      {nodes.map((node) => (
        <span key={node.nodeId} className="inline-flex items-center gap-1.5">
          <NodeColourSwatch memberSlot={node.memberSlot} />
          {node.name}
        </span>
      ))}
    </span>
  );
}

function doesNotRun({ condition }: NodeView): boolean {
  return condition === 'stopped' || condition === 'failed';
}

/** The highest latency of the host's nodes. A node without writes is idle, not unknown. */
function Fsync({ nodes }: { nodes: readonly NodeView[] }) {
  const seen = nodes.map(lastKnownNodeState).find(({ sample }) => sample !== null) ?? {
    atUnixMs: null,
    isCurrent: false,
  };
  const samples = nodes.flatMap((node) => lastKnownNodeState(node).sample ?? []);
  const slowest = fsyncP99Ms(nodes);
  if (samples.length > 0 && slowest === null)
    return <MetricValue value={<span className="text-faint">{whyNoLatency(samples)}</span>} seen={seen} />;
  return <MetricValue value={slowest === null ? null : formatMs(slowest)} unit="ms" seen={seen} />;
}

function Since({ at }: { at: number }) {
  const age = useDerivedFromNow((now) => formatAge(now - at));
  return (
    <span className="ml-1.5 align-middle text-xs whitespace-nowrap text-faint">
      <span className="sr-only">for </span>
      {age}
    </span>
  );
}

function ClockOffset({ offsetMs, seen, isOff }: { offsetMs: number | null; seen: ObservationTime; isOff: boolean }) {
  return (
    <span className={isOff ? 'font-medium text-warn' : undefined}>
      <MetricValue
        value={offsetMs === null ? null : `${formatSignedDuration(offsetMs)}${isOff ? ' ↑' : ''}`}
        seen={seen}
      />
    </span>
  );
}
