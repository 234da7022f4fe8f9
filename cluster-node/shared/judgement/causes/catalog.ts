/** Every cause that a status, an alert or a post-mortem can name. */
import { clientCauses } from './client-causes.ts';
import type { CauseDescription } from './description.ts';
import { networkCauses } from './network-causes.ts';
import { nodeCauses } from './node-causes.ts';

const table = { ...nodeCauses, ...networkCauses, ...clientCauses };
/** Post-mortems store these names, and `--json` prints them. */
export type CauseName = keyof typeof table;
export const catalog: Readonly<Record<CauseName, CauseDescription>> = table;
