/** Clients asked for far more than usual, or for costly reads, and commits slowed down meanwhile. */
import { clientName } from '../../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { bytesOf, rankings } from '../../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { formatBytes } from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../../../../contract/period.ts';
import { advice } from '../../../../state/failures/pure/advice.ts';
import { counted } from '../../../../state/failures/pure/wording.ts';
import { type Cause, type Found, inChart, nodeSeries } from '../cause.ts';
import { mostly, trafficIn } from '../culprits.ts';
import { commitMs, usualCommitMs } from '../effect.ts';
import { atWorst, eventsOf, type IndexedFacts, isCurrent, type NodeFacts, type Sample, wasAway } from '../facts.ts';
import { during, endingAt, episodesOf, lengthOf, periodOf, widened } from '../periods.ts';
import { type Figure, highest, limitOver, median, total, usual } from '../statistics.ts';
import { duration } from '../words.ts';

const REQUESTS_PER_SECOND = { atLeast: 100, atMost: 20_000 };
const BYTES_PER_SECOND = { atLeast: 2e6, atMost: 50e6 };
const SLOWER_RATIO = 2;
const LASTING_MS = 1500;
/** A client may rest between two large reads. */
const REST_MS = 3000;
/** A read is costly if it keeps the node busy for this long at a time. */
const COSTLY_MS = 100;

const requests = ({ writes, reads, spanMs }: Sample) => (((writes ?? 0) + (reads ?? 0)) * 1000) / spanMs;
/** Nodes of earlier releases count only the bytes of writes. */
const bytes = ({ requestBytes, receivedBytes, sentBytes, spanMs }: Sample) =>
  (((receivedBytes ?? requestBytes ?? 0) + (sentBytes ?? 0)) * 1000) / spanMs;

export const clientsLoad: Cause = {
  title: 'Client load',
  brief: () => 'heavy load from clients',
  find: (facts) => {
    // Summed over the cluster: clients that move from one node to another do not add load.
    const usually = (figure: Figure<Sample>) => total(facts.nodes, ({ samples }) => usual(samples, figure));
    const mostRequests = limitOver(usually(requests), REQUESTS_PER_SECOND);
    const mostBytes = limitOver(usually(bytes), BYTES_PER_SECOND);
    const slowMs = (usualCommitMs(facts) ?? 0) * SLOWER_RATIO;
    const busy = facts.nodes.flatMap((node) => {
      const isCostly = costlyReads(node);
      return node.samples.filter(
        (sample) => requests(sample) >= mostRequests || bytes(sample) >= mostBytes || isCostly(sample),
      );
    });
    // Those who read much may write nothing, and the writers may call another node.
    const isSlower = (sample: Sample) =>
      (sample.longestPauseMs ?? 0) >= COSTLY_MS ||
      facts.nodes.some(({ samples }) => during(samples, sample).some((one) => (commitMs(one) ?? 0) > slowMs));
    return episodesOf(busy, REST_MS)
      .filter(
        ({ parts }) =>
          total(parts, lengthOf) >= LASTING_MS || parts.some((one) => bytes(one) >= BYTES_PER_SECOND.atMost),
      )
      .filter(({ parts }) => parts.filter(isSlower).length > parts.length / 2)
      .map((episode) => {
        const isByCount = (median(episode.parts, requests) ?? 0) >= mostRequests;
        const isByBytes = (median(episode.parts, bytes) ?? 0) >= mostBytes;
        return load(facts, episode, { isByCount, isByBytes, usualRequests: usually(requests) });
      });
  },
  against: (facts) =>
    isCurrent(facts)
      ? atWorst(facts, requests, (rate) => {
          const most = `${Math.round(rate)} requests and ${formatBytes(highest(facts.samples, bytes) ?? 0)} a second`;
          return `Commits did not slow down with a rise in load; a node handled at most ${most}.`;
        })
      : null,
};

/** Finds the samples in which the slowest call was a read, and took as long as the node was busy with one task. */
function costlyReads(node: NodeFacts): (sample: Sample) => boolean {
  const ownWork = episodesOf([...eventsOf(node, 'snapshotTaken'), ...eventsOf(node, 'snapshotFetched')]);
  return (sample) => {
    const pauseMs = sample.longestPauseMs ?? 0;
    const wasBusy = pauseMs >= COSTLY_MS && (sample.cpuRunMs ?? 0) >= pauseMs * 0.8;
    if (!wasBusy || !sample.reads || wasAway(node, sample) || during(ownWork, sample).length > 0) return false;
    const [slowest] = trafficIn([node], sample).slowest;
    return slowest?.method === 'KV/Range' && slowest.tookMs >= pauseMs / 2;
  };
}

interface Shape {
  readonly isByCount: boolean;
  readonly isByBytes: boolean;
  readonly usualRequests: number;
}

function load(facts: IndexedFacts, period: Period, { isByCount, isByBytes, usualRequests }: Shape): Found {
  const samples = facts.nodes.map((node) => during(node.samples, widened(period, -1)));
  const rate = (figure: Figure<Sample>) =>
    total(samples.flat(), (sample) => (figure(sample) ?? 0) * sample.spanMs) / lengthOf(period);
  const sent = rate(({ sentBytes, spanMs }) => ((sentBytes ?? 0) * 1000) / spanMs);
  const isRead = !isByCount && (!isByBytes || sent > rate(bytes) / 2);
  const traffic = trafficIn(facts.nodes, period);
  const [worst] = isByBytes ? traffic.largest : traffic.slowest;
  const caller =
    worst && `${clientName(worst.client)} with ${worst.method}${worst.prefix ? ` under "${worst.prefix}"` : ''}`;
  const did = isByBytes ? `read ${formatBytes(sent)} a second` : 'sent costly reads';
  const example = worst && {
    ...endingAt(traffic.atUnixMs - worst.agoMs, worst.tookMs),
    text: `One request of ${caller} moved ${formatBytes(bytesOf(worst))} and took ${duration(worst.tookMs)}.`,
  };
  const waiting = highest(samples.flat(), ({ pendingRequests }) => pendingRequests) ?? 0;
  return {
    ...periodOf(period),
    nodes: [],
    text: `clients ${isRead ? did : `sent ${Math.round(rate(requests))} requests and ${formatBytes(rate(bytes) - sent)} a second`}`,
    remark:
      isByCount || isByBytes
        ? mostly(traffic, isByCount ? rankings.calls : rankings.bytes)
        : caller && `above all ${caller}`,
    evidence: [
      ...(example && !isByCount ? [inChart(example, nodeSeries(facts.nodes, 'callP99Ms'), example.text)] : []),
      inChart(
        period,
        nodeSeries(facts.nodes, isCurrent(facts) ? 'callsPerSecond' : 'writesPerSecond'),
        `Usually clients send ${Math.round(usualRequests)} requests a second.`,
      ),
      inChart(
        period,
        nodeSeries(facts.nodes, 'pendingRequests'),
        `Up to ${counted(waiting, 'request')} waited at one node.`,
      ),
    ],
    advice: advice(
      isRead
        ? 'Make the client read in pages, or watch instead of reading again.'
        : 'Slow that client down, or have it send fewer and smaller requests.',
      { kind: 'showClients' },
    ),
  };
}
