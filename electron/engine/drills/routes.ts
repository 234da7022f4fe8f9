/** Routes the calls about drills and their simulation. */
import { implement } from '@orpc/server';
import { drillCalls, type DrillInput } from '../../contract/drills/drills.ts';
import { whatIfCalls } from '../../contract/drills/what-if.ts';
import type { HostContext } from '../hosts/registry/context.ts';
import { type IncidentFactsDeps, gatherIncidentFacts } from '../incidents/causes/causes.ts';
import { drillGrammar } from './file/grammar.ts';
import { tryOrNull } from '../state/basics/attempt.ts';
import { currentPerson } from '../state/computer/person.ts';
import { requireRole } from '../state/failures/role-needed.ts';
import type { FleetStore } from '../state/store/store.ts';
import { parseDrill, roleForDrill } from './file/drill-file.ts';
import { deleteDrill, listDrills, saveDrill } from './library/drill-library.ts';
import type { DrillService } from './library/drills.ts';
import { clusterModelOf } from './library/simulator.ts';
import { drillReportPage } from './report/report-page.ts';
import { getDrillReport, listDrillReports } from './report/reports.ts';
import { compareWhatIfVariants } from './what-if/compare.ts';
import { drillFromIncident } from './what-if/imitate.ts';

/** Throws FailureError `drillInvalid`, `roleNeeded`. */
function permitted<File extends Pick<DrillInput, 'text' | 'source'>>(file: File): File {
  const what = 'A drill with commands, changes of members or probes of other addresses';
  requireRole(currentPerson(), roleForDrill(parseDrill(file.text, file.source)), what);
  return file;
}

/** Nobody may discard a saved drill that they could not save again. Throws FailureError `roleNeeded`. */
function requireRoleToDiscard(store: FleetStore, name: string): void {
  const saved = listDrills(store).find((drill) => drill.isSaved && drill.name === name);
  if (saved === undefined) return;
  const role = tryOrNull(() => roleForDrill(parseDrill(saved.text, name))) ?? 'admin';
  requireRole(currentPerson(), role, `Replacing or deleting the drill ${name}`);
}

/** `shown` removes what the caller must not see, before it is drawn. */
export function drillHandlers({ store }: HostContext, drills: DrillService, shown: <Value>(value: Value) => Value) {
  const os = implement(drillCalls);
  return os.router({
    list: os.list.handler(() => listDrills(store)),
    save: os.save.handler(({ input }) => {
      requireRoleToDiscard(store, parseDrill(input.text, input.source).name);
      return saveDrill(store, permitted(input));
    }),
    delete: os.delete.handler(({ input }) => {
      requireRoleToDiscard(store, input.name);
      return deleteDrill(store, input.name);
    }),
    findCommands: os.findCommands.handler(() => drills.findCommands().then(() => null)),
    grammar: os.grammar.handler(() => drillGrammar),
    check: os.check.handler(({ input }) => drills.preview(input)),
    run: os.run.handler(({ input }) => drills.run(permitted(input))),
    simulate: os.simulate.handler(({ input, signal }) => drills.simulate(input, signal)),
    live: os.live.handler(({ input }) => drills.live(input.operationId, shown)),
    reports: os.reports.handler(({ input }) => listDrillReports(store, input.clusterId)),
    page: os.page.handler(({ input }) => drillReportPage(shown(getDrillReport(store, input.operationId)))),
    report: os.report.handler(({ input }) => getDrillReport(store, input.operationId)),
  });
}

export function whatIfHandlers(deps: IncidentFactsDeps, drills: Pick<DrillService, 'predictAll'>) {
  const os = implement(whatIfCalls);
  const { store, nodes } = deps;
  return os.router({
    imitate: os.imitate.handler(async ({ input: { period, incidentId } }) =>
      drillFromIncident(await gatherIncidentFacts(deps, period), {
        name: incidentId === null ? 'incident' : `incident-${incidentId}`,
        place: store.cluster(period.clusterId).place,
        timeZone: period.timeZone,
      }),
    ),
    whatIf: os.whatIf.handler(({ input, signal }) =>
      compareWhatIfVariants(input, clusterModelOf(nodes.status(input.clusterId), store.listHosts()), (requests) =>
        drills.predictAll(requests, signal),
      ),
    ),
  });
}
