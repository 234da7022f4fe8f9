/** Why the cluster on the screen takes no writes. The buttons that would write are then disabled, and say why. */
import { createContext } from 'react';

/** `data`: keys, leases and users. `service`: what a standby takes over from its source. */
export type WriteKind = 'data' | 'service';

export const WriteObstacles = createContext<Partial<Record<WriteKind, string | undefined>>>({});
