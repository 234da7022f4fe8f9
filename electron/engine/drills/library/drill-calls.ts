import { implement } from '@orpc/server';
import { drillCalls } from '../../../contract/drills.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { drillGrammar } from '../file/grammar.ts';
import { reportPage } from '../report/report-page.ts';
import { getReport, listReports } from '../report/reports.ts';
import { deleteDrill, listDrills, saveDrill } from './drill-library.ts';
import type { Drills } from './drills.ts';

const os = implement(drillCalls);

export function drillHandlers({ store }: HostContext, drills: Drills) {
  return os.router({
    list: os.list.handler(() => listDrills(store)),
    save: os.save.handler(({ input }) => saveDrill(store, input)),
    delete: os.delete.handler(({ input }) => deleteDrill(store, input.name)),
    findCommands: os.findCommands.handler(() => drills.findCommands().then(() => null)),
    grammar: os.grammar.handler(() => drillGrammar),
    check: os.check.handler(({ input }) => drills.preview(input)),
    run: os.run.handler(({ input }) => drills.run(input)),
    simulate: os.simulate.handler(({ input, signal }) => drills.simulate(input, signal)),
    live: os.live.handler(({ input }) => drills.live(input.operationId)),
    reports: os.reports.handler(({ input }) => listReports(store, input.clusterId)),
    page: os.page.handler(({ input }) => reportPage(getReport(store, input.operationId))),
    report: os.report.handler(({ input }) => getReport(store, input.operationId)),
  });
}
