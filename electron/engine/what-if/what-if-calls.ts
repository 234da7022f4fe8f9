import { implement } from '@orpc/server';
import { whatIfCalls } from '../../contract/what-if.ts';
import type { NodePort } from '../actions/node-port.ts';
import type { Causes } from '../causes/causes.ts';
import type { Drills } from '../drills/drills.ts';
import { modelOf } from '../drills/simulator.ts';
import type { FleetStore } from '../store/store.ts';
import { compare } from './compare.ts';
import { imitate } from './imitate.ts';

const os = implement(whatIfCalls);

interface WhatIfParts {
  readonly store: FleetStore;
  readonly nodes: Pick<NodePort, 'status'>;
  readonly causes: Pick<Causes, 'facts'>;
  readonly drills: Pick<Drills, 'predictAll'>;
}

export function whatIfHandlers({ store, nodes, causes, drills }: WhatIfParts) {
  return os.router({
    imitate: os.imitate.handler(async ({ input: { period, incidentId } }) =>
      imitate(await causes.facts(period), {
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
