/** What a member's release can do. Each release can do all that those before it could. */
const peerReleases = [
  'first',
  'administration',
  'largeRequests',
  'snapshotsByBytes',
  'logReports',
  'stamps',
  'checkedWrites',
  'certificateErrors',
] as const;

/** Named after what it added. `administration`: users, roles, alarms, and changes of members by clients. */
export type PeerRelease = (typeof peerReleases)[number];

export const OWN_RELEASE: PeerRelease = 'certificateErrors';

export function isAtLeast(release: PeerRelease, needed: PeerRelease): boolean {
  return peerReleases.indexOf(release) >= peerReleases.indexOf(needed);
}
