import {
  type ClientsSample,
  failuresIn,
  RECENT_CALLS_MS,
  totalOf,
} from '../../../../cluster-node/contract/client-calls.ts';
import { formatDuration } from '../../../../cluster-node/contract/wording.ts';
import type { NodeView } from '../../../../electron/contract/model.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { KeyFigure, KeyFigureRow } from '../../../ui/key-figure.tsx';
import { formatCount, formatMs } from '../../../words/format.ts';

/** What the client ports of these nodes do now. */
export function ClientFigures({ nodes }: { nodes: readonly NodeView[] }) {
  const counting = nodes.flatMap(({ sample }) => sample?.clients ?? []);
  const sum = (figure: (clients: ClientsSample) => number) =>
    counting.length === 0 ? null : formatCount(counting.reduce((total, one) => total + figure(one), 0));
  const p99s = nodes.flatMap(({ sample }) => sample?.callLatency?.p99Ms ?? []);
  const part = counting.length < nodes.length ? `at ${counting.length} of ${nodes.length} nodes` : '';
  const recently = `in ${formatDuration(RECENT_CALLS_MS)}`;
  const idle = counting.length === 0 ? null : 'none';
  return (
    <KeyFigureRow isCurrent={useEngineReached()}>
      <KeyFigure term="Requests" note={`${recently} ${part}`}>
        {sum(({ recent }) => totalOf(recent.calls))}
      </KeyFigure>
      <KeyFigure term="Failed requests" note={recently}>
        {sum(({ recent }) => failuresIn(recent.calls))}
      </KeyFigure>
      <KeyFigure term="Refused handshakes" note={recently}>
        {sum(({ recent }) => totalOf(recent.refusedHandshakes))}
      </KeyFigure>
      <KeyFigure term="Latency p99, worst" note={p99s.length === 0 ? '' : 'ms'}>
        {p99s.length === 0 ? idle : formatMs(Math.max(...p99s))}
      </KeyFigure>
      <KeyFigure term="Connections">{sum(({ connections }) => connections)}</KeyFigure>
      <KeyFigure term="Watchers">{sum(({ watchers }) => watchers)}</KeyFigure>
    </KeyFigureRow>
  );
}
