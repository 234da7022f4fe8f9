/** The context of a change for one test, with a real store, operations and audit log. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { onTestFinished } from 'vitest';
import { observedExample } from '../../monitoring/status/observed-example.ts';
import { Audit } from '../../state/audit/audit.ts';
import { Operations } from '../../state/operations/operations.ts';
import { storedClusterSchema } from '../../state/store/records.ts';
import { FleetStore } from '../../state/store/store.ts';
import type { FleetContext } from './fleet-change.ts';

export function fleetContext(clock = () => 1) {
  const dir = mkdtempSync(join(tmpdir(), 'synod-change-'));
  const services = { clock, log: pino({ enabled: false }) };
  const store = new FleetStore({ ...services, path: join(dir, 'fleet.db') });
  const operations = new Operations({ ...services, store });
  onTestFinished(async () => {
    await operations.close();
    store.close();
    rmSync(dir, { recursive: true });
  });
  const newLock = () => ({ release: async () => {} });
  const unused = {} as Pick<FleetContext, 'port' | 'nodes'>;
  return { ...unused, ...services, store, operations, audit: new Audit({ ...services, store }), newLock };
}

export const storedExample = storedClusterSchema.parse({
  ...observedExample({ voters: 3 }).cluster,
  runtimeVersion: 'r',
  releaseVersion: 'v',
});
