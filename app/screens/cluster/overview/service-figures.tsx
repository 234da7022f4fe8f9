/** What clients get from a cluster now and in the last minutes, how full it is, and when it was last backed up. */
import { useMemo } from 'react';
import {
  type ClientsSample,
  failuresIn,
  RECENT_CALLS_MS,
  totalOf,
} from '../../../../cluster-node/contract/client-calls.ts';
import { formatBytes, formatDuration, formatPercent } from '../../../../cluster-node/contract/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { takesBackups } from '../../../../electron/contract/scheduled-backups.ts';
import { seriesKey } from '../../../../electron/contract/series.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { Sparkline } from '../../../charts/sparkline.tsx';
import { usualChoice } from '../../../live/period-choice.ts';
import { useRecording } from '../../../live/recording.ts';
import { figureAt } from '../../../live/rows.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';
import { Ago } from '../../../ui/figures.tsx';
import { KeyFigure, KeyFigureRow } from '../../../ui/key-figure.tsx';
import { formatCount, formatMs } from '../../../words/format.ts';
import { useBackups } from '../backups/use-backups.ts';

/** From this share of the quota on, it is time to act. */
const NEARLY_FULL_RATIO = 0.8;

export function ServiceFigures({ cluster }: { cluster: ClusterView }) {
  const { clusterId, nodes, health } = cluster;
  const counting = nodes.flatMap(({ sample }) => sample?.clients ?? []);
  const recently = (count: (recent: ClientsSample['recent']) => number) =>
    counting.length === 0 ? null : counting.reduce((sum, { recent }) => sum + count(recent), 0);
  const made = recently(({ calls }) => totalOf(calls));
  const errors = recently(({ calls, refusedHandshakes }) => failuresIn(calls) + totalOf(refusedHandshakes));
  // Nodes cannot count the clients that never reach them, but the probes fail as those do.
  const isShutOut = cluster.clients?.findings.some(({ seenBy }) => seenBy.length > 0) === true;
  const p99s = nodes.flatMap(({ sample }) => sample?.callLatency?.p99Ms ?? []);
  const part = counting.length < nodes.length ? ` at ${counting.length} of ${nodes.length} nodes` : '';
  const keys = {
    calls: [seriesKey(clusterId, 'callsPerSecond')],
    errors: [seriesKey(clusterId, 'failedCallsPerSecond'), seriesKey(clusterId, 'refusedHandshakesPerSecond')],
    latency: nodes.map(({ nodeId }) => seriesKey(nodeId, 'callP99Ms')),
  };
  return (
    <KeyFigureRow label="Service" isCurrent={useEngineReached()}>
      <KeyFigure term="Calls" note={`/s${part}`} below={<Trend label="Calls" keys={keys.calls} />}>
        {made === null ? null : formatCount(Math.ceil((made * 1000) / RECENT_CALLS_MS))}
      </KeyFigure>
      <KeyFigure
        term="Errors"
        note={isShutOut ? '+ failed connections' : `in ${formatDuration(RECENT_CALLS_MS)}`}
        tone={errors || isShutOut ? (health.level === 'bad' ? 'bad' : 'warn') : undefined}
        below={<Trend label="Errors" keys={keys.errors} />}
      >
        {errors === null ? null : formatCount(errors)}
      </KeyFigure>
      <KeyFigure
        term="Latency, p99"
        note={p99s.length === 0 ? '' : 'ms'}
        below={<Trend label="Latency" keys={keys.latency} />}
      >
        {p99s.length > 0 ? formatMs(Math.max(...p99s)) : made === null ? null : '–'}
      </KeyFigure>
      <Quota cluster={cluster} />
      <LastBackup cluster={cluster} />
    </KeyFigureRow>
  );
}

/** The highest of the series at each moment. */
function Trend({ label, keys }: { label: string; keys: readonly string[] }) {
  const recording = useRecording(keys, usualChoice);
  const joined = keys.join();
  const values = useMemo(() => {
    const series = joined.split(',');
    const highest = (recording?.rows ?? []).map((row) => {
      const known = series.flatMap((key) => figureAt(row, key) ?? []);
      return known.length === 0 ? null : Math.max(...known);
    });
    // At this size, a single missing second would only make the line ragged.
    return highest.map((value, at) => value ?? highest[at - 1] ?? null);
  }, [recording, joined]);
  return <Sparkline values={values} label={`${label}, last 5 minutes`} />;
}

/** Shows the node that is closest to its quota. */
function Quota({ cluster }: { cluster: ClusterView }) {
  const uses = cluster.nodes.flatMap(({ sample }) => {
    const { bytes = 0, quotaBytes = null } = sample?.store ?? {};
    return quotaBytes === null ? [] : [{ bytes, quotaBytes, ratio: bytes / quotaBytes }];
  });
  const [fullest] = uses.sort((a, b) => b.ratio - a.ratio);
  const ratio = fullest?.ratio ?? 0;
  const isReached = cluster.diagnoses?.some(({ kind }) => kind === 'quotaReached');
  const tone = isReached ? 'bad' : ratio >= NEARLY_FULL_RATIO ? 'warn' : undefined;
  const bar = (
    <div
      aria-hidden
      className={cn('mb-2 h-2 overflow-hidden rounded-full bg-line', fullest === undefined && 'invisible')}
    >
      <div
        className={cn('h-full min-w-0.5 bg-accent', tone === 'warn' && 'bg-warn', tone === 'bad' && 'bg-bad')}
        style={{ width: `${Math.min(1, ratio) * 100}%` }}
      />
    </div>
  );
  return (
    <KeyFigure term="Quota used" tone={tone} note={fullest ? `of ${formatBytes(fullest.quotaBytes)}` : ''} below={bar}>
      {fullest === undefined ? null : formatPercent(ratio)}
    </KeyFigure>
  );
}

function LastBackup({ cluster: { clusterId, backups: scheduled } }: { cluster: ClusterView }) {
  const { data: backups } = useBackups(clusterId);
  const { lastAtUnixMs, trouble } = scheduled ?? {};
  const isOn = takesBackups(scheduled);
  const byHand = backups?.find(({ isThere, isCutOff }) => isThere && !isCutOff);
  const isLater = lastAtUnixMs != null && lastAtUnixMs > (byHand?.createdAtUnixMs ?? 0);
  const last = isLater ? { createdAtUnixMs: lastAtUnixMs, isKnownOnly: false } : byHand;
  const isUnknown = last === undefined && (backups === undefined || (isOn && lastAtUnixMs === undefined));
  const none = isOn ? 'yet' : backups?.length === 0 ? 'by this console' : 'still in its place';
  const usual = isUnknown ? '' : last === undefined ? none : last.isKnownOnly ? 'maybe stale' : '';
  const button = (
    <Button needsEngine size="sm" className="justify-self-start" onClick={() => openClusterDialog('backup', clusterId)}>
      Take a backup…
    </Button>
  );
  return (
    <KeyFigure
      term="Last backup"
      note={trouble ? (trouble.condition === 'backupFailed' ? 'failing' : 'overdue') : usual}
      tone={trouble ? 'warn' : undefined}
      below={button}
    >
      {isUnknown ? null : last === undefined ? 'none' : <Ago at={last.createdAtUnixMs} />}
    </KeyFigure>
  );
}
