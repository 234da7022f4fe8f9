/**
 * Says which log entries, snapshots and frames a node understands: all those of its own number and of lower ones.
 * Two nodes agree on the highest number that both have (server/peer/release.ts).
 */
export type PeerRelease = number;

/** The numbers that this node accepts in a peer, highest first. The next is 10: released nodes give 9 another meaning. */
export const PEER_RELEASES = [8] as const;

export const OWN_PEER_RELEASE: PeerRelease = PEER_RELEASES[0];
