import { implement } from '@orpc/server';
import { drillCalls } from '../../contract/drills.ts';
import type { Drills } from './drills.ts';
import { drillGrammar } from './file/grammar.ts';
import { reportPage } from './report/report-page.ts';

const os = implement(drillCalls);

export function drillHandlers(drills: Drills) {
  return os.router({
    list: os.list.handler(() => drills.library.list()),
    save: os.save.handler(({ input }) => drills.library.save(input)),
    delete: os.delete.handler(({ input }) => drills.library.delete(input.name)),
    findCommands: os.findCommands.handler(() => drills.findCommands().then(() => null)),
    grammar: os.grammar.handler(() => drillGrammar),
    check: os.check.handler(({ input }) => drills.check(input)),
    run: os.run.handler(({ input }) => drills.run(input)),
    simulate: os.simulate.handler(({ input, signal }) => drills.simulate(input, signal)),
    live: os.live.handler(({ input }) => drills.live(input.operationId)),
    reports: os.reports.handler(({ input }) => drills.reports.list(input.clusterId)),
    page: os.page.handler(({ input }) => reportPage(drills.reports.get(input.operationId))),
    report: os.report.handler(({ input }) => drills.reports.get(input.operationId)),
  });
}
