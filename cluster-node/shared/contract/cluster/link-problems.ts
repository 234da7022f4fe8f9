/** Why a connection between two nodes fails, if more is known than that the peer does not answer. */
import * as z from 'zod';
import { lastErrorSchema } from '../common/last-error.ts';

export const linkProblemSchema = z.enum([
  // The node refused the peer's certificate, the identity that it claims, or its data.
  'certificate',
  'expired',
  'notYetValid',
  'identity',
  'data',
  // The peer refused the node: because its certificate is not valid yet by the peer's clock, for another problem with
  // that certificate, or for any other reason.
  'peerClockBehind',
  'ownCertificate',
  'refusedByPeer',
  // The handshake got no answer, while small packets passed.
  'largePackets',
  // TLS found changed bytes.
  'corrupted',
  // The peer's host accepts connections, but no process reads them.
  'unread',
  // The node's own host has no route to the peer.
  'noRoute',
]);
export type LinkProblem = z.infer<typeof linkProblemSchema>;
/** A persistent link problem is recorded at this interval. */
export const LINK_PROBLEM_REPEAT_MS = 10_000;

export const isPathProblem = (flaw: LinkProblem) => flaw === 'largePackets' || flaw === 'corrupted';
export const isLinkRefusal = (flaw: LinkProblem) => !isPathProblem(flaw) && flaw !== 'unread' && flaw !== 'noRoute';
export const isLinkRefusalByPeer = (flaw: LinkProblem) =>
  flaw === 'refusedByPeer' || flaw === 'ownCertificate' || flaw === 'peerClockBehind';

/** The node's last attempt to connect to this member was refused, by either end. */
export const peerRefusalSchema = z.object({
  memberSlot: z.number().int(),
  flaw: linkProblemSchema.catch('refusedByPeer'),
  /** The refusal is one-sided: the refused node accepts the other node's certificate. */
  isOneSided: z.boolean().optional(),
  /** Identifies the CA of the member's untrusted certificate, unless that CA also signed the node's own certificate. */
  foreignCa: z.string().optional(),
});
export type PeerRefusal = z.infer<typeof peerRefusalSchema>;

/** The most specific first. */
export const peerRefusalReasons = ['clock', 'data', 'identity', 'expired', 'certificate', 'unknown'] as const;
export type PeerRefusalReason = (typeof peerRefusalReasons)[number];

/** A connection to this member recently failed without a refusal: because of the network path, or a frozen process. */
export const networkPathProblemSchema = z.object({
  memberSlot: z.number().int(),
  flaw: linkProblemSchema,
  agoMs: z.number(),
});
export type NetworkPathProblem = z.infer<typeof networkPathProblemSchema>;
/** Missing: the list has an unknown form. */
export const networkPathProblemsSchema = z.array(networkPathProblemSchema).optional().catch(undefined);

/** Why the last attempt to connect failed, for each member whose link is down. */
export const linkErrorsSchema = z
  .array(z.object({ memberSlot: z.number().int(), lastError: lastErrorSchema }))
  .optional();
export type LinkErrors = z.infer<typeof linkErrorsSchema>;

/** The last error of the node at the far end of the link. */
export const describeIncomingLinkError = (peer: string, lastError: string) =>
  `${peer} cannot connect to it: ${lastError}`;

const MAX_PATH_FLAWS = 16;
const MAX_PATH_FLAW_AGE_MS = 60_000;

/** A node's most recent path problems. */
export class RecentNetworkPathProblems {
  #flaws: readonly (Omit<NetworkPathProblem, 'agoMs'> & { readonly atMs: number })[] = [];

  record(memberSlot: number, flaw: LinkProblem, atMs: number): void {
    if (!isLinkRefusal(flaw)) this.#flaws = [...this.#flaws, { memberSlot, flaw, atMs }].slice(-MAX_PATH_FLAWS);
  }

  /**
   * A successful handshake proves that the peer runs and that large packets get through, so clear those problems. Random
   * loss and resets also stall handshakes.
   */
  onConnected(memberSlot: number): void {
    this.#flaws = this.#flaws.filter((one) => one.memberSlot !== memberSlot || one.flaw === 'corrupted');
  }

  at(nowMs: number): NetworkPathProblem[] {
    return this.#flaws
      .map(({ atMs, ...flaw }) => ({ ...flaw, agoMs: Math.round(nowMs - atMs) }))
      .filter(({ agoMs }) => agoMs <= MAX_PATH_FLAW_AGE_MS);
  }
}
