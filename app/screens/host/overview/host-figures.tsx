import { formatBytes, formatDuration, formatPercent } from '../../../../cluster-node/contract/wording.ts';
import type { HostHealthSummary } from '../../../../electron/contract/host-health.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { knownOfHost } from '../../../live/last-known.ts';
import { useNow } from '../../../state/clock.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { KeyFigure, KeyFigureRow } from '../../../ui/key-figure.tsx';
import { formatOffset } from '../../../words/format.ts';
import { freshnessOf } from '../../../words/freshness.ts';

/** The host's most important figures, current or last known. */
export function HostFigures({ host, health }: { host: HostView; health: HostHealthSummary | null }) {
  const now = useNow();
  const reached = useEngineReached();
  const { sample, atUnixMs } = knownOfHost(host);
  const isCurrent = reached && freshnessOf(atUnixMs, now) === 'fresh';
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
