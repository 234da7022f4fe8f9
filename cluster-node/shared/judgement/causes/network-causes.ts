/** The causes that lie on the path to a node. */
import type { CauseDescription } from './description.ts';

export const networkCauses = {
  addressChanged: { title: 'Address changed', brief: (nodes) => `changed address of ${nodes}` },
  nameUnresolved: { title: 'Name not resolved', brief: (nodes) => `name not resolved on ${nodes}` },
  peerRefused: { title: 'Peer refused', brief: (nodes) => `peer connections refused at ${nodes}` },
  packetsCorrupted: { title: 'Packets corrupted', brief: (nodes) => `packets of ${nodes} corrupted` },
  largePacketsLost: { title: 'Large packets lost (MTU)', brief: (nodes) => `large packets of ${nodes} lost` },
  linkCut: { title: 'Link cut or one-way', brief: (nodes) => `network cut at ${nodes}` },
  linkLossy: { title: 'Link lossy', brief: (nodes) => `lossy network at ${nodes}` },
  linkSlow: { title: 'Link slow', brief: (nodes) => `slow network at ${nodes}` },
  certificatesExpired: { title: 'Certificates expired', brief: () => 'certificates expired' },
  clientPortBlocked: { title: 'Client port blocked', brief: (nodes) => `client port of ${nodes} blocked` },
} as const satisfies Record<string, CauseDescription>;
