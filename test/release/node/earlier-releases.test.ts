/** The releases that core/upgrade.test.ts leaves out. */
import { it } from 'vitest';
import { hasReleased } from '../../fixtures/released-bundle.ts';
import { rotateLeader } from '../../system/node/rotate-leader.ts';

it.runIf(hasReleased()).for(['0.3.0', '0.4.0', '0.5.0'] as const)(
  'each node leads while those of %s are replaced',
  { timeout: 180_000 },
  (release) => rotateLeader(release),
);
