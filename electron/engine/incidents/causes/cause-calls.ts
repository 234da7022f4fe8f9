import { implement } from '@orpc/server';
import { causeCalls, type IncidentExplanation, type IncidentFacts, type PostMortem } from '../../../contract/causes.ts';
import { type CausesParts, gatherFacts } from './causes.ts';

const os = implement(causeCalls);

interface CauseCallParts extends CausesParts {
  readonly postMortems: {
    get(incidentId: number, timeZone?: string): Promise<PostMortem | null>;
    explainPeriod(facts: IncidentFacts, timeZone?: string): IncidentExplanation;
  };
}

/** `settled` resolves when the console's probes have a result. */
export function causeHandlers(parts: CauseCallParts, settled: (clusterId: string) => Promise<void>) {
  return os.router({
    postMortem: os.postMortem.handler(({ input }) => parts.postMortems.get(input.incidentId, input.timeZone)),
    explain: os.explain.handler(async ({ input }) => {
      await settled(input.clusterId);
      return parts.postMortems.explainPeriod(await gatherFacts(parts, input), input.timeZone);
    }),
  });
}
