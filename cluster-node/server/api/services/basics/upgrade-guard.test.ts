import { expect, test } from 'vitest';
import { exampleMember } from '../../../../programs/simulator/example-member.ts';
import { OWN_PEER_RELEASE, type PeerRelease } from '../../../../shared/contract/cluster/peer-release.ts';
import { peerReleaseNeededFor, upgradeRefusalOf } from './upgrade-guard.ts';

/** Two voters and a learner. */
function refusalAmong(releases: readonly (PeerRelease | null)[], needed: PeerRelease): string | undefined {
  const members = [1, 2, 3].map((slot) => ({ ...exampleMember(slot), role: slot < 3 ? 'voter' : 'learner' }) as const);
  return upgradeRefusalOf({ members, releaseOf: (member) => releases[member - 1] ?? null }, needed)?.message;
}

test('a new kind of entry waits for every member that runs an older release, and for every silent voter', () => {
  expect(refusalAmong([10, 8, 10], 10)).toContain('node-2 runs an older release');
  expect(refusalAmong([10, 10, 8], 10)).toContain('node-3 runs an older release');
  expect(refusalAmong([10, null, 10], 10)).toContain('the release of node-2 is unknown');
  expect(refusalAmong([10, 11, null], 10)).toBeUndefined();
});

test('an entry that every accepted peer can execute does not wait for a silent member', () => {
  expect(refusalAmong([8, null, null], 8)).toBeUndefined();
});

test('a node can execute every kind of entry that it proposes', () => {
  expect(Math.max(...Object.values(peerReleaseNeededFor))).toBeLessThanOrEqual(OWN_PEER_RELEASE);
});
