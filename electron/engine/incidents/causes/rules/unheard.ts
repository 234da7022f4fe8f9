/** No peer heard the node, and its own record cannot be read. Its host may be off, frozen or cut off. */
import { toPeriod } from '../../../../shared/periods.ts';
import type { CauseRule } from '../cause.ts';
import { silenceEvidence, unrecordedSilencesOf } from '../silences.ts';
import { membersDuring } from '../tenure.ts';
import { describeSilentNodes } from '../words.ts';

export const unheardNodeRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    unrecordedSilencesOf(facts)
      .filter(({ act }) => act === undefined)
      .map((silence) => {
        const { node } = silence;
        const members = membersDuring(facts, silence);
        const lost = members.filter(({ lostSinceUnixMs }) => lostSinceUnixMs <= silence.toUnixMs);
        // A host that was lost before the period must not hide a new problem, unless it costs the majority.
        const matters = silence.fromUnixMs >= facts.fromUnixMs || 2 * lost.length >= members.length;
        return {
          ...toPeriod(silence),
          nodes: [node],
          text: `no node with a flight record heard from ${node.name} on ${node.hostName}`,
          ...(lost.includes(node) &&
            matters && {
              affectsWrites: true,
              briefs: [describeSilentNodes(lost)],
              remark: `the console cannot reach ${node.hostName} either`,
            }),
          details: { isHostUnknown: node.problem !== null && !node.isHostReachable, isRemoved: node.isRemoved },
          symptomOf: ['faultInjected', 'linkSlow', 'linkLossy'],
          evidence: [silenceEvidence(facts, silence)],
        };
      }),
  against: () => 'Every node was in contact with a peer or provided its own flight record.',
};
