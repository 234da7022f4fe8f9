/** The rows of the table of conditions for a node that refuses its peers, or that they refuse. */
import { type Condition, ofNode, quoted } from './condition.ts';
import { mayWorkWhile } from './evidence.ts';
import { nodesAtFault, type RefusalReason } from './peer-refusals.ts';

const refused = {
  health: 'warn',
  incident: ['nodeDown', 'warn'],
  ifPlanned: 'expected',
  alertAfterUnits: 1,
  formerly: 'nodeCutOff',
  diagnosis: ['cutOff', 'bad'],
} as const;

export const refusalConditions = {
  clockBehind: {
    ...refused,
    rule: atFaultFor({ clock: "According to that clock, the cluster's certificates are not valid yet." }),
    says: ['has a clock that is behind', 'had a clock that was behind'],
    advice: ({ hosts }) => `Set the clock of ${hosts}, and enable NTP. Nodes reconnect automatically.`,
    remedies: ['showHost'],
  },
  certificateRefused: {
    ...refused,
    rule: atFaultFor({
      expired: 'Peer connections are refused, because a certificate has expired or the clock is ahead.',
      certificate: 'Peer connections are refused, because a certificate is not trusted or the clock is wrong.',
    }),
    says: ['has a certificate problem', 'had a certificate problem'],
    advice: ({ hosts }) =>
      `Check the clock of ${hosts}. If it is correct, apply the plan to restore the certificate files, or rotate expired certificates.`,
    remedies: ['showHost', 'showPlan'],
  },
  peerRefused: {
    ...refused,
    rule: atFaultFor({
      data: 'Data has been lost, or the release is too old.',
      identity: 'Another node or cluster responds at the peer address.',
      unknown: 'The peers respond, but reject the connection.',
    }),
    says: ['is refused by other nodes', 'was refused by other nodes'],
    advice: ({ nodes }) => `See the log of ${nodes} for the reason. Replace a node that has lost data.`,
    remedies: ['showLog'],
  },
} as const satisfies Record<string, Condition>;

function atFaultFor(texts: Partial<Record<RefusalReason, string>>): Condition['rule'] {
  return ofNode(({ memberSlot, absence }, { refusedLinks, quorum, voters, certificatesExpireAtUnixMs, atUnixMs }) => {
    if (refusedLinks.length === 0 || (absence !== null && !mayWorkWhile[absence])) return null;
    if (!voters.includes(memberSlot) || [...quorum.working, ...quorum.vouchedFor].includes(memberSlot)) return null;
    const reason = nodesAtFault(refusedLinks).get(memberSlot);
    // Certificates that have really expired have a row of their own.
    if (reason === 'expired' && (certificatesExpireAtUnixMs ?? Infinity) <= atUnixMs) return null;
    const text = reason && texts[reason];
    return text !== undefined && quoted(text);
  });
}
