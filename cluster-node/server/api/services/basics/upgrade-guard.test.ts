import { expect, test } from 'vitest';
import { exampleMember } from '../../../../programs/simulator/example-member.ts';
import { OWN_PEER_RELEASE, type PeerRelease } from '../../../../shared/contract/cluster/peer-release.ts';
import { peerReleaseNeededFor, upgradeRefusalOf } from './upgrade-guard.ts';

/** Two voters and a learner. */
function refusalAmong(releases: readonly (PeerRelease | null)[], needed: PeerRelease): string | undefined {
  const members = [1, 2, 3].map((slot) => ({ ...exampleMember(slot), role: slot < 3 ? 'voter' : 'learner' }) as const);
  return upgradeRefusalOf({ members, releaseOf: (member) => releases[member - 1] ?? null }, needed)?.message;
}

test('a new kind of log entry is refused while any member runs an older release, or the release of a voter is unknown', () => {
  expect(refusalAmong([10, 8, 10], 10)).toContain('node-2 runs an older release');
  expect(refusalAmong([10, 10, 8], 10)).toContain('node-3 runs an older release');
  expect(refusalAmong([10, null, 10], 10)).toContain('the release of node-2 is unknown');
  expect(refusalAmong([10, 11, null], 10)).toBeUndefined();
});

test('a kind of log entry that every compatible release can execute is allowed although the release of a member is unknown', () => {
  expect(refusalAmong([8, null, null], 8)).toBeUndefined();
});

test('a node can execute every kind of log entry that it proposes', () => {
  expect(Math.max(...Object.values(peerReleaseNeededFor))).toBeLessThanOrEqual(OWN_PEER_RELEASE);
});
