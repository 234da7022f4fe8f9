/** The errors of a period as they were seen. They are listed whether or not a cause accounts for them. */
import { describeIncomingLinkError } from '../../../../cluster-node/shared/contract/cluster/link-problems.ts';
import {
  type LocatedError,
  type WithLastErrors,
  withLastErrors,
} from '../../../../cluster-node/shared/contract/common/last-error.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { itemsDuring, periodEndingAt, periodsOverlap, widenPeriod } from '../../../shared/periods.ts';
import { eventsOf, type IndexedIncidentFacts, type NodeIncidentFacts, SAMPLE_SKEW_MS, wasNodeDown } from './facts.ts';
import { lockoutsOf } from './recorded-failures.ts';

type DatedError = LocatedError & Period;

/** From the flight records, and from the incidents, which also have what only a console saw. Those of `effect` come first. */
export function lastErrorsIn(facts: IndexedIncidentFacts, effect: Period | null): WithLastErrors {
  const asked = widenPeriod(facts.asked, SAMPLE_SKEW_MS);
  const all = [
    ...facts.nodes.flatMap(recordedErrorsOf),
    ...facts.nodes.flatMap(clientErrorsOf),
    ...linkErrorsIn(facts),
    ...incidentErrorsIn(facts),
  ].filter((one) => periodsOverlap(one, asked));
  const matter = widenPeriod(effect ?? asked, SAMPLE_SKEW_MS);
  return withLastErrors(
    all.filter((one) => periodsOverlap(one, matter)),
    all,
  );
}

function recordedErrorsOf({ name, absences, alarms, events }: NodeIncidentFacts): DatedError[] {
  const moments = events
    .filter(({ lastError, alarm, kind }) => lastError && !alarm && kind !== 'runEnded' && kind !== 'connectFailed')
    .map(({ lastError, atUnixMs, ms = 0 }) => ({ lastError, ...periodEndingAt(atUnixMs, ms) }));
  return [...absences, ...alarms, ...moments].flatMap(({ lastError, fromUnixMs, toUnixMs }) =>
    lastError ? { nodes: [name], text: lastError, fromUnixMs, toUnixMs } : [],
  );
}

/** They are the clients' errors, so they name no node. */
function clientErrorsOf(node: NodeIncidentFacts): DatedError[] {
  return lockoutsOf(node).flatMap(({ lastError, fromUnixMs, toUnixMs }) =>
    lastError ? { nodes: [], text: lastError, fromUnixMs, toUnixMs } : [],
  );
}

/** Leaves out the failures to connect to a node that was not running, because its own record says more. */
function linkErrorsIn({ nodes }: IndexedIncidentFacts): DatedError[] {
  return nodes
    .flatMap((node) => eventsOf(node, 'connectFailed').map((event) => ({ caller: node.name, event })))
    .flatMap(({ caller, event: { memberSlot, lastError, fromUnixMs, toUnixMs } }) => {
      const peer = nodes.find((one) => one.memberSlot === memberSlot);
      if (peer === undefined || lastError === undefined) return [];
      const period = { fromUnixMs, toUnixMs };
      const wasRunning = itemsDuring(peer.samples, period).length > 0;
      if (wasNodeDown(peer, widenPeriod(period, SAMPLE_SKEW_MS)) || (!wasRunning && peer.problem === null)) return [];
      return { nodes: [peer.name], text: describeIncomingLinkError(caller, lastError), ...period };
    });
}

function incidentErrorsIn({ incidents = [], clusterId, nowUnixMs }: IndexedIncidentFacts): DatedError[] {
  return incidents
    .filter((one) => one.clusterId === clusterId)
    .flatMap(({ lastErrors = [], beganAtUnixMs: fromUnixMs, endedAtUnixMs }) =>
      lastErrors.map(({ nodes, text }) => ({ nodes, text, fromUnixMs, toUnixMs: endedAtUnixMs ?? nowUnixMs })),
    );
}
