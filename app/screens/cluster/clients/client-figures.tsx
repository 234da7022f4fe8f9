import {
  type ClientsSample,
  failuresIn,
  RECENT_CALLS_MS,
  totalOf,
} from '../../../../cluster-node/contract/client-calls.ts';
import { formatDuration } from '../../../../cluster-node/contract/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { KeyFigure, KeyFigureRow } from '../../../ui/key-figure.tsx';
import { formatCount, formatMs } from '../../../words/format.ts';

/** What the client ports of the cluster's nodes do now. */
export function ClientFigures({ cluster }: { cluster: ClusterView }) {
  const counting = cluster.nodes.flatMap(({ sample }) => sample?.clients ?? []);
  const sum = (figure: (clients: ClientsSample) => number) =>
    counting.length === 0 ? null : formatCount(counting.reduce((total, one) => total + figure(one), 0));
  return (
    <KeyFigureRow isCurrent={useEngineReached()}>
      <RequestFigures cluster={cluster} />
      <KeyFigure term="Refused handshakes" note={`in ${formatDuration(RECENT_CALLS_MS)}`}>
        {sum(({ recent }) => totalOf(recent.refusedHandshakes))}
      </KeyFigure>
      <KeyFigure term="Connections">{sum(({ connections }) => connections)}</KeyFigure>
      <KeyFigure term="Watchers">{sum(({ watchers }) => watchers)}</KeyFigure>
    </KeyFigureRow>
  );
}

export function RequestFigures({ cluster, href }: { cluster: ClusterView; href?: string }) {
  const { nodes, health, clients } = cluster;
  const counting = nodes.flatMap(({ sample }) => sample?.clients ?? []);
  const recently = (count: (recent: ClientsSample['recent']) => number) =>
    counting.reduce((sum, { recent }) => sum + count(recent), 0);
  const perSecond = (count: number) => formatCount(Math.ceil((count * 1000) / RECENT_CALLS_MS));
  const failed = recently(({ calls }) => failuresIn(calls));
  // Nodes cannot count the clients that never reach them, but the probes fail as those do.
  const isShutOut =
    recently(({ refusedHandshakes }) => totalOf(refusedHandshakes)) > 0 ||
    clients?.findings.some(({ seenBy }) => seenBy.length > 0);
  const errors = failed > 0 ? `${perSecond(failed)} fail` : isShutOut ? 'connections fail' : null;
  const p99s = nodes.flatMap(({ sample }) => sample?.callLatency?.p99Ms ?? []);
  const isKnown = counting.length > 0;
  return (
    <>
      <KeyFigure
        term={
          isKnown && counting.length < nodes.length
            ? `Requests at ${counting.length} of ${nodes.length} nodes`
            : 'Requests'
        }
        href={href}
        note={`/s · ${errors ?? 'no errors'}`}
        tone={errors !== null && (health.level === 'bad' || health.level === 'warn') ? health.level : undefined}
      >
        {isKnown ? perSecond(recently(({ calls }) => totalOf(calls))) : null}
      </KeyFigure>
      <KeyFigure term="Latency, p99" href={href} note={p99s.length === 0 ? '' : 'ms'}>
        {p99s.length > 0 ? formatMs(Math.max(...p99s)) : isKnown ? '–' : null}
      </KeyFigure>
    </>
  );
}
