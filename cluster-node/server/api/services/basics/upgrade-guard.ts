/** Keeps entries out of the log that some member could not execute. */
import { grpcCode } from '../../../../kv/errors.ts';
import { supportsFeature, type PeerRelease } from '../../../../shared/contract/cluster/peer-release.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';

type Port = Pick<ClientApiBackend, 'members' | 'releaseOf'>;

/** The members that run, or may run, a release before `needed`. */
export function membersBeforeRelease(port: Port, needed: PeerRelease) {
  return port.members.filter(({ memberSlot, role }) => {
    const release = port.releaseOf(memberSlot);
    // A learner may not have been started yet. If it has an older release it cannot go on, which affects no quorum.
    return release === null ? role !== 'learner' : !supportsFeature(release, needed);
  });
}

/**
 * Throws GrpcError unless all members are known to run `needed` or a later release. `wasUsed`: the log already has such
 * an entry, so all members once ran that release, and a silent member need not be waited for.
 */
export function refuseWhileUpgrading(port: ClientApiBackend, needed: PeerRelease, wasUsed = false): void {
  const reasons = membersBeforeRelease(port, needed).flatMap(({ memberSlot, name }) => {
    if (port.releaseOf(memberSlot) !== null) return `${name} runs an older release of Synod`;
    return wasUsed ? [] : `the release of ${name} is unknown, because it has not responded`;
  });
  if (reasons.length === 0) return;
  throwEtcdError({
    code: grpcCode.failedPrecondition,
    message: `not every member can execute this yet: ${reasons.join('; ')}. Upgrade and start all members, then try again`,
  });
}
