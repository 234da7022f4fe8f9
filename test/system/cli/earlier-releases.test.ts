/** The release that core/released-state.test.ts leaves out. */
import { test } from 'vitest';
import { hasReleased } from '../../fixtures/released-bundle.ts';
import { upgradeFrom } from './upgrade-from.ts';

test.runIf(hasReleased())('reads all that 0.4.0 has stored, and replaces its nodes in turn', { timeout: 300_000 }, () =>
  upgradeFrom('0.4.0'),
);
