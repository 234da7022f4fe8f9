import { implement } from '@orpc/server';
import { whatIfCalls } from '../../../contract/what-if.ts';
import { type CausesParts, gatherFacts } from '../../incidents/causes/causes.ts';
import type { Drills } from '../library/drills.ts';
import { modelOf } from '../library/simulator.ts';
import { compare } from './compare.ts';
import { imitate } from './imitate.ts';

const os = implement(whatIfCalls);

export function whatIfHandlers(parts: CausesParts, drills: Pick<Drills, 'predictAll'>) {
  const { store, nodes } = parts;
  return os.router({
    imitate: os.imitate.handler(async ({ input: { period, incidentId } }) =>
      imitate(await gatherFacts(parts, period), {
        name: incidentId === null ? 'incident' : `incident-${incidentId}`,
        place: store.cluster(period.clusterId).place,
        timeZone: period.timeZone,
      }),
    ),
    whatIf: os.whatIf.handler(({ input, signal }) =>
      compare(input, modelOf(nodes.status(input.clusterId), store.listHosts()), (requests) =>
        drills.predictAll(requests, signal),
      ),
    ),
  });
}
