/** The times in which no peer heard a node whose own record is missing, and the operator actions that explain them. */
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { episodesOf, periodContains, toPeriod } from '../../../shared/periods.ts';
import { lowest } from '../../../shared/statistics.ts';
import { advice } from '../../state/failures/pure/advice.ts';
import { auditEvidence, chartEvidence, type DetectedCause, nodeSeriesKeys } from './cause.ts';
import { type IndexedIncidentFacts, type NodeIncidentFacts, operatorActionAt, peerReportsAbout } from './facts.ts';

/** The actions that end a node's process, by the operation's kind. */
const ENDINGS: Readonly<Record<string, { readonly cause: 'stopped' | 'killed'; readonly verb: string }>> = {
  nodeStop: { cause: 'stopped', verb: 'stopped' },
  nodeRestart: { cause: 'stopped', verb: 'restarted' },
  nodeKill: { cause: 'killed', verb: 'killed' },
};

interface UnrecordedSilence extends Period {
  readonly node: NodeIncidentFacts;
  /** The successful action that ended the node's process when its peers last heard it. */
  readonly act: IncidentFacts['acts'][number] | undefined;
}

export function unrecordedSilencesOf(facts: IndexedIncidentFacts): UnrecordedSilence[] {
  return facts.nodes
    .filter(({ problem, samples }) => problem !== null || samples.length === 0)
    .flatMap((node) => {
      const acts = facts.acts.filter(({ hasSucceeded, nodeId }) => hasSucceeded && nodeId === node.nodeId);
      const silent = peerReportsAbout(node).filter(
        ({ heartbeats, silentMs }) => heartbeats === 0 && (silentMs ?? 0) > facts.electionTimeoutMs,
      );
      return episodesOf(silent)
        .filter((episode) => !node.reports.some((report) => report.heartbeats && periodContains(episode, report)))
        .map((episode) => {
          // The first sample without a heartbeat can begin a whole sample after the last heartbeat.
          const first = episode.parts.filter(({ fromUnixMs }) => fromUnixMs === episode.fromUnixMs);
          const atUnixMs = lowest(first, ({ toUnixMs, silentMs }) => toUnixMs - (silentMs ?? 0)) ?? episode.fromUnixMs;
          const act = operatorActionAt({ acts }, { kinds: Object.keys(ENDINGS), node, atUnixMs });
          return { ...toPeriod(episode), node, act };
        });
    });
}

export const silenceEvidence = (facts: IndexedIncidentFacts, silence: UnrecordedSilence) =>
  chartEvidence(
    silence,
    nodeSeriesKeys(facts.nodes, 'decidedUpTo'),
    `No heartbeat came from ${silence.node.name}, and it provided no flight record for that time.`,
  );

export const isHeardAfter = ({ reports }: NodeIncidentFacts, silence: Period) =>
  reports.some(({ heartbeats, toUnixMs }) => heartbeats && toUnixMs > silence.toUnixMs);

/** The exits that only the audit log records, for example because replacing the node deleted its flight record. */
export function findAuditedExits(facts: IndexedIncidentFacts, cause: 'stopped' | 'killed'): DetectedCause[] {
  return unrecordedSilencesOf(facts).flatMap((silence) => {
    const { node, act } = silence;
    const ending = act && ENDINGS[act.kind];
    if (act === undefined || ending?.cause !== cause) return [];
    const what = `${ending.verb} by ${act.who}`;
    return {
      ...toPeriod(silence),
      nodes: [node],
      strength: { isDown: true },
      text: `was ${what}`,
      subject: { name: `${node.name} on ${node.hostName}`, plural: `were ${what}` },
      time: facts.at(silence.fromUnixMs),
      evidence: [auditEvidence(act), silenceEvidence(facts, silence)],
      details: { isDown: !isHeardAfter(node, silence), who: act.who },
      // A removed node cannot be started, and has no log.
      advice: node.isRemoved
        ? advice(
            `${node.name} has since been removed. If it was not ${ending.verb} on purpose, ask ${act.who} about it.`,
          )
        : undefined,
    };
  });
}
