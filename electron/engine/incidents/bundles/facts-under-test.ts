/** Redacts facts as a bundle does, for tests of the rules that name clients and keys. */
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { BundleRecords } from '../../../contract/incidents/bundle.ts';
import type { RedactionOptions } from './pure/redactor.ts';
import { redactBundleParts } from './pure/scrub.ts';

export const NO_RECORDS: BundleRecords = {
  outline: { clusterId: 'c-orders01', name: 'orders', members: [] },
  incidents: [],
  notes: [],
  events: [],
  actions: [],
  missing: [],
  faults: [],
  journal: [],
  history: { atUnixMs: [], series: {} },
};

export function redactedFacts(
  facts: IncidentFacts,
  options: RedactionOptions = { keyNames: false, replaceAddresses: true },
): IncidentFacts {
  return redactBundleParts({ facts, records: NO_RECORDS, attachments: [], machines: [] }, options).facts;
}
