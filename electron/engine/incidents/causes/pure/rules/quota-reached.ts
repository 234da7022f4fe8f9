/** The keys and their history had filled the quota: the operator's, or what the host can spare. */

import { advice } from '../../../../state/failures/pure/advice.ts';
import { asSentence } from '../../../../state/failures/pure/wording.ts';
import { type Cause, inChart, inJournal, nodeSeries, weights } from '../cause.ts';
import { mostly, neighbourOf, remarks, trafficIn } from '../culprits.ts';
import { alarmsFor } from '../endings.ts';
import { wasAway } from '../facts.ts';
import { endingAt, episodesOf, overlap, periodOf } from '../periods.ts';
import { namesOf } from '../words.ts';

/** Whoever wrote most in this time before has filled it. */
const FILLING_MS = 60_000;

export const quotaReached: Cause = {
  title: 'Quota reached',
  brief: () => 'quota reached',
  explainsNothing: true,
  find: (facts) =>
    episodesOf(
      facts.nodes.flatMap((node) =>
        node.samples.filter(({ isMemoryShort }) => isMemoryShort).map((sample) => ({ ...periodOf(sample), node })),
      ),
    ).map((episode) => {
      const full = [...new Set(episode.parts.map(({ node }) => node))];
      const isAll = facts.nodes.every((node) => full.includes(node) || node.problem !== null || wasAway(node, episode));
      const filled = mostly(
        trafficIn(facts.nodes, endingAt(episode.fromUnixMs, FILLING_MS)),
        (row) => row.receivedBytes,
      );
      const told = full.flatMap((node) =>
        alarmsFor(node, 'quotaReached')
          .filter((alarm) => overlap(alarm, episode))
          .map((alarm) => inJournal(alarm, node, asSentence(`${node.name} reported: ${alarm.text}`))),
      );
      return {
        ...periodOf(episode),
        nodes: isAll ? [] : full,
        text: `the keys and their history filled the quota${isAll ? '' : ` of ${namesOf(full)}`}`,
        remark: remarks(
          filled && `the writes before were ${filled}`,
          ...full.map((node) => neighbourOf(node, episode, 'memory')),
        ),
        harm: isAll
          ? { text: 'Puts were refused', weight: weights.allClients }
          : { text: `Puts through ${namesOf(full)} were refused`, weight: weights.oneNode },
        evidence: [
          ...told.slice(0, 1),
          inChart(episode, nodeSeries(full, 'residentBytes'), `Memory of ${namesOf(full)}.`),
        ],
        advice: advice('Delete what is not needed and compact the history, or raise the quota.', {
          kind: 'readRunbook',
          runbook: 'quota-reached',
        }),
      };
    }),
  against: ({ samples }) =>
    samples.some(({ isMemoryShort }) => isMemoryShort === 0) ? 'Every node stayed below its quota.' : null,
};
