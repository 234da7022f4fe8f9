/** A client revoked leases that other applications were still renewing. */
import { identityOf } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { mergeConflicts } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { episodesOf } from '../../../../shared/periods.ts';
import { total } from '../../../../shared/statistics.ts';
import { type Cause, inChart, nodeSeries, weights } from '../cause.ts';
import { areConflictsRecorded, conflictsIn, MAX_GAP_MS } from '../conflicts.ts';
import { countOf } from '../experience.ts';
import { prolonged } from '../facts.ts';
import { mainSource } from '../load-source.ts';
import { times } from '../words.ts';

/** An operator may revoke a lease or two to release a lock. */
const MIN_REVOCATIONS = 3;
/** An owner notices at its next renewal. etcd's sessions renew every 20 s by default. */
const RENEWAL_MS = 20_000;

export const leasesRevoked: Cause = {
  explainsNothing: true,
  find: (facts) =>
    episodesOf(conflictsIn(facts, 'revokedLease'), MAX_GAP_MS).flatMap((episode) => {
      const period = prolonged(facts, episode, RENEWAL_MS);
      const revoked = total(episode.parts, countOf);
      const revokers = new Set(episode.parts.map(identityOf));
      // A client that revokes a lease and then renews it harms only itself.
      const losses = conflictsIn(facts, 'lostLease', period).filter(
        (row) => revokers.size > 1 || !revokers.has(identityOf(row)),
      );
      const lost = total(losses, countOf);
      if (revoked < MIN_REVOCATIONS || lost === 0) return [];
      const client = mainSource(mergeConflicts(episode.parts), countOf)?.name;
      const failed = `tried ${times(lost)} to renew a lease that had ended`;
      return {
        ...period,
        nodes: [],
        text: `${client ? `the client ${client}` : 'several clients'} revoked ${revoked} leases of other applications`,
        remark: `clients ${failed}`,
        harm: { text: 'Some clients lost their leases', weight: weights.slow },
        evidence: [inChart(period, nodeSeries(facts.nodes, 'leases'), `Clients ${failed}.`)],
        details: { demand: { resource: 'requests', client } },
      };
    }),
  sign: (facts) =>
    conflictsIn(facts, 'revokedLease', facts).length > 0 ? 'a client revoked a lease of another application' : null,
  against: (facts) =>
    areConflictsRecorded(facts) ? 'No client revoked a lease that was known to belong to another application.' : null,
};
