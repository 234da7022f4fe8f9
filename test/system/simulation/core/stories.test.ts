/** The branches of each change, as fixed stories. They share one file, because loading the engine costs more than a story. */
import { makeSwappable } from '../../../simulation/fleet/virtual/swap.ts';

makeSwappable();
await import('./stories/adoption.ts');
await import('./stories/audit.ts');
await import('./stories/checked-loss.ts');
await import('./stories/circles.ts');
await import('./stories/closing.ts');
await import('./stories/following.ts');
await import('./stories/members.ts');
await import('./stories/moment.ts');
await import('./stories/moved-host.ts');
await import('./stories/pairs.ts');
await import('./stories/provision-refusals.ts');
await import('./stories/recovery.ts');
await import('./stories/reinstalled.ts');
await import('./stories/restore.ts');
await import('./stories/returned-writes.ts');
await import('./stories/rivals.ts');
await import('./stories/rolling.ts');
await import('./stories/rotation.ts');
await import('./stories/second-console.ts');
await import('./stories/host-guards.ts');
await import('./stories/downgrade.ts');
await import('./stories/slow.ts');
await import('./stories/unfinished.ts');
