/** Routes the calls about incidents and their causes. */
import { setTimeout as pause } from 'node:timers/promises';
import { implement } from '@orpc/server';
import {
  incidentCauseCalls,
  type IncidentExplanation,
  type IncidentFacts,
  type PostMortem,
} from '../../contract/incidents/causes.ts';
import { toJsonDiffs } from '../../contract/basics/json-diff.ts';
import { incidentCalls } from '../../contract/incidents/incidents.ts';
import type { HistoryGapFiller } from '../monitoring/recordings/gap-filler.ts';
import { currentTeamMember } from '../state/computer/person.ts';
import type { IncidentFactsDeps } from './causes/causes.ts';
import { gatherFactsWithChanges } from './tracking/period-changes.ts';
import { readPeriodActivity, type IncidentDeps } from './tracking/period-activity.ts';
import type { IncidentMonitor } from './tracking/incident-monitor.ts';
import { addIncidentNote, removeIncidentNote } from './tracking/notes.ts';
import { periodJournal } from './tracking/period-journal.ts';

/** A hung host must not delay the incidents that are already in the fleet file. */
const FILL_PATIENCE_MS = 3000;
/** A longer search continues in the background, and `unsearched` names what is left. */
const SEARCH_PATIENCE_MS = 45_000;

interface IncidentCallDeps extends IncidentDeps {
  readonly watch: IncidentMonitor;
  readonly gaps: Pick<HistoryGapFiller, 'fill'>;
}

export function incidentHandlers(deps: IncidentCallDeps) {
  const { store, incidents, watch, gaps } = deps;
  const os = implement(incidentCalls);
  return os.router({
    list: os.list.handler(async ({ input }) => {
      await Promise.race([watch.catchUp(input?.clusterId), pause(SEARCH_PATIENCE_MS, undefined, { ref: false })]);
      return incidents.list(currentTeamMember());
    }),
    unsearched: os.unsearched.handler(() => watch.unsearched()),
    changes: os.changes.handler(({ signal }) => toJsonDiffs(incidents.watch(signal, currentTeamMember()))),
    markRead: os.markRead.handler(({ input }) => incidents.markRead(input.upToIncidentId, currentTeamMember())),
    takeNotifications: os.takeNotifications.handler(() => incidents.takeNotifications(currentTeamMember())),
    thresholds: os.thresholds.handler(() => incidents.thresholds),
    setThresholds: os.setThresholds.handler(({ input }) => incidents.setThresholds(input)),
    addNote: os.addNote.handler(({ input }) => addIncidentNote(store, input)),
    removeNote: os.removeNote.handler(({ input }) => removeIncidentNote(store, input.noteId)),
    activity: os.activity.handler(async ({ input }) => {
      await Promise.race([gaps.fill(input.clusterId, input), pause(FILL_PATIENCE_MS, undefined, { ref: false })]);
      await deps.audit.refresh(input.clusterId);
      return readPeriodActivity(deps, input);
    }),
    journal: os.journal.handler(({ input }) => {
      store.cluster(input.clusterId);
      return periodJournal(deps, input);
    }),
  });
}

interface CauseCallDeps extends IncidentFactsDeps {
  readonly postMortems: {
    get(incidentId: number, timeZone?: string): Promise<PostMortem | null>;
    explainPeriod(facts: IncidentFacts, timeZone?: string): IncidentExplanation;
  };
}

/** `settled` resolves when the console's probes have a result. */
export function causeHandlers(deps: CauseCallDeps, settled: (clusterId: string) => Promise<void>) {
  const os = implement(incidentCauseCalls);
  return os.router({
    postMortem: os.postMortem.handler(({ input }) => deps.postMortems.get(input.incidentId, input.timeZone)),
    explain: os.explain.handler(async ({ input }) => {
      await settled(input.clusterId);
      return deps.postMortems.explainPeriod(await gatherFactsWithChanges(deps, input), input.timeZone);
    }),
  });
}
