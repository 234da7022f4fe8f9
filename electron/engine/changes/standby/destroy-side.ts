/** Adds to the destruction of a cluster what its freeze needs: a standby's certificate and a former source's writes. */
import { adviceText, remediesOf } from '../../state/failures/pure/advice.ts';
import { destroyClusterChange } from '../install/cluster/removal.ts';
import { lackedWritesWarnings } from './lacked-writes.ts';
import { planLoginRevocation } from './revoke-login.ts';

export const destroySideChange: typeof destroyClusterChange = {
  ...destroyClusterChange,
  plan(order, facts) {
    const plan = destroyClusterChange.plan(order, facts);
    const { status, before } = facts;
    const { successor } = status;
    const lacked = successor?.found?.lackedWrites ? lackedWritesWarnings(status, successor.name) : [];
    const revocation = planLoginRevocation(before, { isDestroyed: true });
    // A host that does not respond stops the destruction, and keeps its copy of the certificate.
    const at = plan.steps.findIndex(({ effect }) => effect === 'touchesData');
    return {
      ...plan,
      warnings: [...(plan.warnings ?? []), ...lacked],
      steps: plan.steps.toSpliced(at, 0, ...revocation.steps),
      async outcome(work) {
        const outcome = await plan.outcome(work);
        if (typeof outcome !== 'string' || revocation.outcome.length === 0) return outcome;
        work.run.recommend(remediesOf(revocation.outcome).remedies);
        return [outcome, ...revocation.outcome.map(adviceText)].join(' ');
      },
    };
  },
};
