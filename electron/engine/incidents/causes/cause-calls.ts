import { implement } from '@orpc/server';
import { causeCalls } from '../../../contract/causes.ts';
import { type CausesParts, gatherFacts } from './causes.ts';
import { explain } from './pure/explain.ts';

const os = implement(causeCalls);

/** `settled` resolves when the console's probes have a result. */
export function causeHandlers(parts: CausesParts, settled: () => Promise<void>) {
  return os.router({
    explain: os.explain.handler(async ({ input }) => {
      await settled();
      return explain(await gatherFacts(parts, input), input.timeZone);
    }),
  });
}
