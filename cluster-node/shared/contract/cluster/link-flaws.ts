/** Why a connection between two nodes fails although the peer answers. */
import * as z from 'zod';

export const linkFlawSchema = z.enum([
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
]);
export type LinkFlaw = z.infer<typeof linkFlawSchema>;
/** A flaw that lasts is recorded this often. */
export const LINK_FLAW_AGAIN_MS = 10_000;

export const isRefusal = (flaw: LinkFlaw) => flaw !== 'largePackets' && flaw !== 'corrupted';
export const isRefusalByPeer = (flaw: LinkFlaw) =>
  flaw === 'refusedByPeer' || flaw === 'ownCertificate' || flaw === 'peerClockBehind';

/** The node's last attempt to connect to this member was refused, by either end. */
export const peerRefusalSchema = z.object({
  memberSlot: z.number().int(),
  flaw: linkFlawSchema.catch('refusedByPeer'),
  /** The end that is refused accepts the certificate of the other end. */
  isOneSided: z.boolean().optional(),
  /** Identifies the CA of the member's untrusted certificate, unless that CA also signed the node's own certificate. */
  foreignCa: z.string().optional(),
});
export type PeerRefusal = z.infer<typeof peerRefusalSchema>;

/** The most specific first. */
export const refusalReasons = ['clock', 'data', 'identity', 'expired', 'certificate', 'unknown'] as const;
export type RefusalReason = (typeof refusalReasons)[number];

/** A connection to this member recently failed because of the network path, and not because of a refusal. */
export const pathFlawSchema = z.object({ memberSlot: z.number().int(), flaw: linkFlawSchema, agoMs: z.number() });
export type PathFlaw = z.infer<typeof pathFlawSchema>;
/** Missing: the node's release does not report them. */
export const pathFlawsSchema = z.array(pathFlawSchema).optional().catch(undefined);

const MAX_PATH_FLAWS = 16;
const MAX_PATH_FLAW_AGE_MS = 60_000;

/** A node's newest path flaws. */
export class RecentPathFlaws {
  #flaws: readonly (Omit<PathFlaw, 'agoMs'> & { readonly atMs: number })[] = [];

  record(memberSlot: number, flaw: LinkFlaw, atMs: number): void {
    if (!isRefusal(flaw)) this.#flaws = [...this.#flaws, { memberSlot, flaw, atMs }].slice(-MAX_PATH_FLAWS);
  }

  /** Random loss and resets also stall handshakes. One that succeeds proves that large packets get through. */
  onConnected(memberSlot: number): void {
    this.#flaws = this.#flaws.filter((one) => one.memberSlot !== memberSlot || one.flaw !== 'largePackets');
  }

  at(nowMs: number): PathFlaw[] {
    return this.#flaws
      .map(({ atMs, ...flaw }) => ({ ...flaw, agoMs: Math.round(nowMs - atMs) }))
      .filter(({ agoMs }) => agoMs <= MAX_PATH_FLAW_AGE_MS);
  }
}
