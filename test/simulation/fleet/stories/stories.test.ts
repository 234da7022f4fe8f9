/** The branches of each change, as fixed stories. They share one file, because loading the engine costs more than a story. */
import { makeSwappable } from '../virtual/swap.ts';

makeSwappable();
await import('./adoption.ts');
await import('./members.ts');
await import('./moment.ts');
await import('./moved-host.ts');
await import('./recovery.ts');
await import('./restore.ts');
await import('./rolling.ts');
await import('./rotation.ts');
await import('./slow.ts');
await import('./unfinished.ts');
