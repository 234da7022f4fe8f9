/** The context of a change for one test, with a real store, operations and audit log. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { onTestFinished } from 'vitest';
import type { Consent } from '../../../contract/changes/consent.ts';
import type { Failure } from '../../../contract/model/model.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { AuditLog } from '../../state/audit/audit.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { OperationManager } from '../../state/operations/operations.ts';
import { storedClusterSchema } from '../../state/store/records.ts';
import { FleetStore } from '../../state/store/store.ts';
import { admitChange } from './admission.ts';
import { type AnyChangePlanOutline, type ChangeRunnerContext } from './change.ts';
import type { AcceptedRisks } from './risks.ts';

export function fleetContext(clock = () => 1) {
  const dir = mkdtempSync(join(tmpdir(), 'synod-change-'));
  const services = { clock, log: pino({ enabled: false }) };
  const store = new FleetStore({ ...services, path: join(dir, 'fleet.db') });
  const operations = new OperationManager({ ...services, store });
  onTestFinished(async () => {
    await operations.close();
    store.close();
    rmSync(dir, { recursive: true });
  });
  const newLock = () => ({ release: async () => {} });
  const unused = {} as Pick<ChangeRunnerContext, 'port' | 'nodes' | 'newClaim' | 'refuseWhileHeld'>;
  return { ...unused, ...services, store, operations, audit: new AuditLog({ ...services, store }), newLock };
}

type Judged = Pick<AnyChangePlanOutline, 'refusals' | 'warnings' | 'risks' | 'consent'>;

/** How the call would fail with this consent and these accepted risks. By default, only the names are typed. */
export function callFailure(
  plan: Judged,
  consent?: Consent,
  risks: AcceptedRisks | undefined = plan.risks?.filter(({ kind }) => kind === 'deletion'),
): Failure | undefined {
  const deps = {
    nodes: { status: () => clusterStatusOf(observedExample({ voters: 3 })) },
  } as unknown as ChangeRunnerContext;
  try {
    return void admitChange(deps, { ...plan, admit() {} } as unknown as AnyChangePlanOutline, { consent, risks });
  } catch (error) {
    return failureOf(error);
  }
}

export const storedExample = storedClusterSchema.parse({
  ...observedExample({ voters: 3 }).cluster,
  runtimeVersion: 'r',
  releaseVersion: 'v',
});
