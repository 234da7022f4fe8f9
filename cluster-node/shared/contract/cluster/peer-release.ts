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

/**
 * Each release is named after the feature that it added. `administration`: users, roles, alarms, and membership changes
 * by clients.
 */
export type PeerRelease = (typeof peerReleases)[number];

export const OWN_PEER_RELEASE: PeerRelease = 'certificateErrors';

/** A member whose release is not known yet (null) supports nothing. */
export function supportsFeature(release: PeerRelease | null, feature: PeerRelease): boolean {
  return release !== null && peerReleases.indexOf(release) >= peerReleases.indexOf(feature);
}
