/** Decides which node is at fault when nodes refuse each other's connections. Numbers are member slots. */
import {
  isLinkRefusalByPeer,
  type LinkProblem,
  type PeerRefusal,
  type PeerRefusalReason,
  peerRefusalReasons,
} from '../contract/cluster/link-problems.ts';
import { causeCatalog } from './causes/catalog.ts';
import type { HealthEvidence } from './evidence.ts';

const reasonOfFlaw: Readonly<Partial<Record<LinkProblem, PeerRefusalReason>>> = {
  notYetValid: 'clock',
  peerClockBehind: 'clock',
  data: 'data',
  identity: 'identity',
  expired: 'expired',
  certificate: 'certificate',
  ownCertificate: 'certificate',
};

export interface RefusedLink {
  readonly refuser: number;
  readonly refused: number;
  readonly reason: PeerRefusalReason;
}

export function refusedLink(reporter: number, { memberSlot, flaw }: PeerRefusal): RefusedLink {
  const [refuser, refused] = isLinkRefusalByPeer(flaw) ? [memberSlot, reporter] : [reporter, memberSlot];
  return { refuser, refused, reason: reasonOfFlaw[flaw] ?? 'unknown' };
}

export function refusedLinksIn({ nodes }: Pick<HealthEvidence, 'nodes'>): RefusedLink[] {
  return nodes.flatMap(({ memberSlot: reporter, report }) => {
    if (report === null) return [];
    const ofAlarms = report.alarms.flatMap(({ kind, memberSlot }): PeerRefusal[] =>
      memberSlot && causeCatalog.peerRefused.alarms?.[kind] ? [{ memberSlot, flaw: 'data' }] : [],
    );
    return [...(report.refusals ?? []), ...ofAlarms]
      .filter(({ memberSlot }) => !report.hears.includes(memberSlot))
      .map((refusal) => refusedLink(reporter, refusal));
  });
}

export const linkInvolves = ({ refuser, refused }: RefusedLink, slot: number) => refuser === slot || refused === slot;

/**
 * A node that rejects a certificate as not yet valid is at fault, because its clock is behind. Otherwise the node
 * involved in more refusals is at fault or, in a tie, the refused node.
 */
export function nodesCausingRefusals(links: readonly RefusedLink[]): Map<number, PeerRefusalReason> {
  const count = (slot: number) =>
    new Set(links.filter((link) => linkInvolves(link, slot)).map(({ refuser, refused }) => `${refuser} ${refused}`))
      .size;
  const atFault = new Map<number, PeerRefusalReason>();
  const judged = new Set<string>();
  for (const { refuser, refused, reason } of links.toSorted(
    (a, b) => peerRefusalReasons.indexOf(a.reason) - peerRefusalReasons.indexOf(b.reason),
  )) {
    // Both ends report a refusal, and one of them may know less about it.
    if (judged.has(`${refuser} ${refused}`)) continue;
    judged.add(`${refuser} ${refused}`);
    const slot = reason === 'clock' || (reason !== 'data' && count(refuser) > count(refused)) ? refuser : refused;
    if (!atFault.has(slot)) atFault.set(slot, reason);
  }
  return atFault;
}
