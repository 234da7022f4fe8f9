/** Clients asked for far more than usual, and commits slowed down meanwhile. */

import { formatBytes } from '../../../../../cluster-node/contract/wording.ts';
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import { commitMs, usualCommitMs } from '../effect.ts';
import { atWorst, type Sample } from '../facts.ts';
import { during, episodesOf, lengthOf, periodOf } from '../periods.ts';
import { type Figure, highest, limitOver, median, total, usual } from '../statistics.ts';

const REQUESTS_PER_SECOND = { atLeast: 100, atMost: 20_000 };
const BYTES_PER_SECOND = { atLeast: 2e6, atMost: 50e6 };
const SLOWER_RATIO = 2;
const LASTING_MS = 1500;

const requests = ({ writes, reads, spanMs }: Sample) => (((writes ?? 0) + (reads ?? 0)) * 1000) / spanMs;
const bytes = ({ requestBytes, spanMs }: Sample) => ((requestBytes ?? 0) * 1000) / spanMs;

export const clientsLoad: Cause = {
  title: 'Client load',
  find: (facts) => {
    // Summed over the cluster: clients that move from one node to another do not add load.
    const usually = (figure: Figure<Sample>) => total(facts.nodes, ({ samples }) => usual(samples, figure));
    const usualRequests = usually(requests);
    const mostRequests = limitOver(usualRequests, REQUESTS_PER_SECOND);
    const mostBytes = limitOver(usually(bytes), BYTES_PER_SECOND);
    const slowMs = (usualCommitMs(facts) ?? 0) * SLOWER_RATIO;
    const busy = facts.nodes.flatMap(({ samples }) =>
      samples.filter((sample) => requests(sample) >= mostRequests || bytes(sample) >= mostBytes),
    );
    return episodesOf(busy)
      .filter((episode) => lengthOf(episode) >= LASTING_MS && (median(episode.parts, commitMs) ?? 0) > slowMs)
      .map((episode) => {
        const rate = (figure: Figure<Sample>) =>
          total(facts.nodes, ({ samples }) => median(during(samples, episode), figure));
        return {
          ...periodOf(episode),
          nodes: [],
          text: `clients sent ${Math.round(rate(requests))} requests and ${formatBytes(rate(bytes))} a second ${facts.when(episode)}`,
          evidence: [
            inChart(
              episode,
              nodeSeries(facts.nodes, 'writesPerSecond'),
              `Usually clients send ${Math.round(usualRequests)} requests a second.`,
            ),
            inChart(
              episode,
              nodeSeries(facts.nodes, 'pendingRequests'),
              `Up to ${highest(episode.parts, ({ pendingRequests }) => pendingRequests)} requests waited at one node.`,
            ),
          ],
        };
      });
  },
  against: (facts) =>
    atWorst(
      facts,
      requests,
      (rate) =>
        `Commits did not slow down with a rise in load; a node answered at most ${Math.round(rate)} requests a second.`,
    ),
};
