/** During a rolling upgrade, keeps entries out of the log that a member on an earlier release could not execute. */
import type { KvOperation } from '../../../../kv/command.ts';
import { grpcCode } from '../../../../kv/errors.ts';
import { PEER_RELEASES, type PeerRelease } from '../../../../shared/contract/cluster/peer-release.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import { GrpcError } from '../../transport/grpc/errors.ts';

const MIN_PEER_RELEASE = Math.min(...PEER_RELEASES);

/** What a member needs to execute each kind of entry. A new kind needs a new number in `PEER_RELEASES`. */
export const peerReleaseNeededFor: Record<KvOperation['kind'], PeerRelease> = {
  put: 8,
  deleteRange: 8,
  txn: 8,
  compact: 8,
  leaseGrant: 8,
  leaseRevoke: 8,
  leaseRenew: 8,
  leaseEnd: 8,
  admin: 8,
  clock: 8,
  // A standby is created with all its members on a release that has these.
  follow: 8,
  standby: 8,
};

/** null: all members are known to run `needed` or a later release. */
export function upgradeRefusalOf(
  backend: Pick<ClientApiBackend, 'members' | 'releaseOf'>,
  needed: PeerRelease,
): GrpcError | null {
  if (needed <= MIN_PEER_RELEASE) return null;
  const reasons = backend.members.flatMap(({ memberSlot, name, role }) => {
    const release = backend.releaseOf(memberSlot);
    if (release !== null) return release < needed ? `${name} runs an older release of Synod` : [];
    // A learner may not have been started yet. If it has an older release it cannot go on, which affects no quorum.
    return role === 'learner' ? [] : `the release of ${name} is unknown, because it has not responded`;
  });
  if (reasons.length === 0) return null;
  return new GrpcError(
    grpcCode.failedPrecondition,
    `not every member can execute this yet: ${reasons.join('; ')}. Upgrade and start all members, then try again`,
  );
}
