import { implement } from '@orpc/server';
import { labCalls } from '../../../contract/lab.ts';
import { beginLabDown, beginLabUp, beginTrial, type LabParts, viewLab } from './lab-fleet.ts';
import { lightLoad } from './lab-load.ts';

const os = implement(labCalls);

export function labHandlers(parts: LabParts) {
  return os.router({
    status: os.status.handler(() => viewLab(parts)),
    tryIt: os.tryIt.handler(({ input }) => beginTrial(parts, input.nodes)),
    up: os.up.handler(({ input }) => beginLabUp(parts, input.hosts)),
    load: os.load.handler(({ input, signal }) => lightLoad(parts, input.clusterId, signal)),
    down: os.down.handler(() => beginLabDown(parts)),
  });
}
