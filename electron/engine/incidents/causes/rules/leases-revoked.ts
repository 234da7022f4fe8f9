/** A client revoked leases that other applications were still renewing. */
import { clientIdentityOf } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { mergeClientConflicts } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { episodesOf } from '../../../../shared/periods.ts';
import { total } from '../../../../shared/statistics.ts';
import { type CauseRule, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { areClientConflictsRecorded, clientConflictsIn, MAX_CONFLICT_GAP_MS } from '../conflicts.ts';
import { eventCountOf } from '../experience.ts';
import { extendPeriod } from '../facts.ts';
import { mainLoadSource } from '../load-source.ts';
import { occurrenceCountText } from '../words.ts';

/** An operator may revoke a lease or two to release a lock. */
const MIN_REVOCATIONS = 3;
/** An owner notices at its next renewal. etcd's sessions renew every 20 s by default. */
const RENEWAL_MS = 20_000;

export const leasesRevokedRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    episodesOf(clientConflictsIn(facts, 'revokedLease'), MAX_CONFLICT_GAP_MS).flatMap((episode) => {
      const period = extendPeriod(facts, episode, RENEWAL_MS);
      const revoked = total(episode.parts, eventCountOf);
      const revokers = new Set(episode.parts.map(clientIdentityOf));
      // A client that revokes a lease and then renews it harms only itself.
      const losses = clientConflictsIn(facts, 'lostLease', period).filter(
        (row) => revokers.size > 1 || !revokers.has(clientIdentityOf(row)),
      );
      const lost = total(losses, eventCountOf);
      if (revoked < MIN_REVOCATIONS || lost === 0) return [];
      const client = mainLoadSource(mergeClientConflicts(episode.parts), eventCountOf)?.name;
      const failed = `tried ${occurrenceCountText(lost)} to renew a lease that had ended`;
      return {
        ...period,
        nodes: [],
        text: `${client ? `the client ${client}` : 'several clients'} revoked ${revoked} leases of other applications`,
        remark: `clients ${failed}`,
        harm: { text: 'Some clients lost their leases', reach: 'clients' },
        evidence: [chartEvidence(period, nodeSeriesKeys(facts.nodes, 'leases'), `Clients ${failed}.`)],
        details: { demand: { resource: 'requests', client } },
      };
    }),
  sign: (facts) =>
    clientConflictsIn(facts, 'revokedLease', facts).length > 0
      ? 'a client revoked a lease of another application'
      : null,
  against: (facts) =>
    areClientConflictsRecorded(facts)
      ? 'No client revoked a lease that was known to belong to another application.'
      : null,
};
