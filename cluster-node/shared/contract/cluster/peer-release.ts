import type { PeerMessage } from './peer.ts';

/**
 * Says which log entries, snapshots and frames a node understands: all those of its own number and of lower ones.
 * Two nodes agree on the highest number that both have (server/peer/release.ts).
 */
export type PeerRelease = number;

/** The numbers that this node accepts in a peer, highest first. There is no 9: released nodes give it another meaning. */
export const PEER_RELEASES = [10, 8] as const;

export const OWN_PEER_RELEASE: PeerRelease = PEER_RELEASES[0];

/** The first release with invitations and read queries. */
const INVITATIONS_RELEASE = 10;

/** The part of a message that a node of this release understands; null: none. It is safe to lose the rest. */
export function messageForRelease(message: PeerMessage, release: PeerRelease): PeerMessage | null {
  if (release >= INVITATIONS_RELEASE) return message;
  switch (message.kind) {
    case 'accept': {
      const { invitation, ...rest } = message;
      return invitation === undefined ? message : rest;
    }
    case 'heartbeatReply': {
      const { knownUpTo: _, ...rest } = message;
      return rest;
    }
    case 'readQuery':
    case 'readAnswer':
      return null;
    default:
      return message;
  }
}
